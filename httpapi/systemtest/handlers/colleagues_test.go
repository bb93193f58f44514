package handlers

import (
	"fmt"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestInvitedOrganizer(t *testing.T) {
	const colleagues, accept = "/v1/hunts/maze/colleagues", "/v1/invitations:accept"
	s := newRealServer(t)
	s.withMaze(t)
	owner := s.newToken(t, "/v1/tokens", apitest.Admin, `{"role":"organizer","hunt":"maze"}`)
	s.do(t, "POST", colleagues, owner.Secret, `{"name":"Ada","role":"admin"}`).is(t, 400, "inviting an admin")
	var invitation rest.Invitation
	s.must(t, &invitation, "POST", colleagues, owner.Secret, `{"name":"Ada","role":"organizer"}`)
	if !strings.HasSuffix(invitation.URL, "/admin/h/maze#invitation="+invitation.Secret) || invitation.AcceptBy == nil {
		t.Errorf("got %+v", invitation)
	}
	s.do(t, "GET", "/v1/whoami", invitation.Secret, "").is(t, 401, "an invitation as a token")

	body := func(nonce int, dryRun bool) string {
		return fmt.Sprintf(`{"invitation":%q,"nonce":"%022d","dry_run":%t}`, invitation.Secret, nonce, dryRun)
	}
	var preview, ada rest.AcceptedInvitation
	s.must(t, &preview, "POST", accept, "", body(1, true))
	s.must(t, &ada, "POST", accept, "", body(2, false))
	if preview.Secret != "" || preview.Title == "" || ada.AcceptBy != nil || ada.ExpiresAt != nil {
		t.Errorf("got %+v, then %+v", preview, ada)
	}
	s.do(t, "POST", accept, "", body(1, false)).is(t, 404, "a second use")

	s.do(t, "POST", "/v1/hunts", ada.Secret, lake).is(t, 403, "creating another hunt")
	s.do(t, "POST", colleagues, ada.Secret, `{"name":"Bo","role":"organizer"}`).is(t, 403, "passing the role on")
	s.do(t, "DELETE", colleagues+"/"+owner.ID, ada.Secret, "").is(t, 404, "revoking the inviter")
	s.must(t, &invitation, "POST", colleagues, owner.Secret, `{"name":"Cy","role":"organizer"}`)
	s.do(t, "DELETE", colleagues+"/"+invitation.ID, ada.Secret, "").is(t, 403, "revoking another invited organizer")
	s.must(t, nil, "DELETE", colleagues+"/"+invitation.ID, owner.Secret, "")
	screen := s.newToken(t, "/v1/hunts/maze/displays", ada.Secret, `{"name":"Hall"}`)
	s.must(t, &invitation, "POST", colleagues, ada.Secret, `{"name":"Bo","role":"judge"}`)
	var actions []string
	for _, r := range s.audit(t, apitest.Admin, "hunt=maze").Records {
		if r.Actor.Name == "Ada" {
			actions = append(actions, r.Action)
		}
	}
	if got := strings.Join(actions, " "); got != "token.invite token.create token.accept" {
		t.Errorf("Ada's records: %s", got)
	}

	judge := s.newToken(t, "/v1/hunts/maze/judges", owner.Secret, `{"name":"Di"}`)
	s.must(t, nil, "DELETE", colleagues+"/"+judge.ID, ada.Secret, "")

	s.must(t, nil, "DELETE", "/v1/tokens/"+owner.ID, apitest.Admin, "")
	s.do(t, "GET", "/v1/whoami", ada.Secret, "").is(t, 401, "the colleague of a revoked token")
	s.do(t, "GET", "/v1/whoami", screen.Secret, "").is(t, 401, "her screen")
	s.do(t, "POST", accept, "", body(3, false)).is(t, 404, "her invitation to a judge")
}
