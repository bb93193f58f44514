package client

// Operations that are grouped by subject; see also Admin.
type (
	// Standings reads leaderboards, score histories and statistics.
	Standings struct{ client *Client }
	// Events streams events, and sends and lists notices.
	Events struct{ client *Client }
	// Media uploads, downloads, converts and deletes files.
	Media struct{ client *Client }
)

// Standings returns the client's operations on leaderboards.
func (c *Client) Standings() Standings { return Standings{c} }

// Events returns the client's operations on events and notices.
func (c *Client) Events() Events { return Events{c} }

// Media returns the client's operations on files.
func (c *Client) Media() Media { return Media{c} }
