package handlers

import (
	"net/http"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// A page that resumes gets its socket while the team's partition has no leader. It gets nothing else until a read has
// checked its token.
func TestPageResumesDuringAnElection(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		f := s.phone("maze", "red", red).connect()
		f.disconnect()
		s.organize("POST", "/teams/red/token", "")
		elected := time.Now().Add(3 * time.Second)
		s.cluster.Fault = func(op string) error {
			if op == "Read" && time.Now().Before(elected) {
				return fsm.Errorf(fsm.Overloaded, "shed")
			}
			return nil
		}

		url := "http://example.com" + teamsPath + "/red/socket?version=" + f.state.Version
		conn, _, err := websocket.Dial(t.Context(), url, &websocket.DialOptions{
			HTTPClient: f.client.HTTP,
			HTTPHeader: http.Header{"Cookie": {"cairn_team_maze=" + red}, "Origin": {"http://example.com"}},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.CloseNow()
		if err := wsjson.Write(t.Context(), conn, rest.ClientMessage{Watch: &rest.Watch{Size: 2}}); err != nil {
			t.Fatal(err)
		}

		var first rest.ServerMessage
		if err := wsjson.Read(t.Context(), conn, &first); err != nil {
			t.Fatal(err)
		}
		if first.Error == nil || first.Error.Code != "unauthenticated" {
			t.Errorf("the first message for a revoked token is %+v", first)
		}
	})
}
