package hunt

// The operations of a session are grouped by subject. Each group is a view of the
// session, and each operation names the Access that the session must have been
// opened with.
type (
	// Hunts creates, reads and changes hunts.
	Hunts struct{ *Session }
	// Teams registers, reads and corrects teams.
	Teams struct{ *Session }
	// Play reads a team's clues and executes its moves.
	Play struct{ *Session }
	// Standings reads leaderboards, ranks and statistics.
	Standings struct{ *Session }
	// Media stores and serves files.
	Media struct{ *Session }
)

// Hunts returns the session's operations on hunts.
func (s *Session) Hunts() Hunts { return Hunts{s} }

// Teams returns the session's operations on teams.
func (s *Session) Teams() Teams { return Teams{s} }

// Play returns the session's operations on clues.
func (s *Session) Play() Play { return Play{s} }

// Standings returns the session's operations on leaderboards.
func (s *Session) Standings() Standings { return Standings{s} }

// Media returns the session's operations on files.
func (s *Session) Media() Media { return Media{s} }
