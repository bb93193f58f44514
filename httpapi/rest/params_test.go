package rest

import (
	"testing"
	"time"
)

func TestURL(t *testing.T) {
	since := time.Date(2026, 5, 1, 14, 0, 0, 0, time.FixedZone("", 2*60*60))
	for _, tt := range []struct{ got, want string }{
		{GetRouting.URL(nil), "/v1/routing"},
		{GetTeam.URL(TeamParams{Hunt: "{team}", Team: "a/b"}), "/v1/hunts/%7Bteam%7D/teams/a%2Fb"},
		{SplitPartition.URL(PartitionPath{}), "/v1/cluster/partitions/0/split"},
		{ListAuditRecords.URL(AuditParams{Since: since}), "/v1/audit?since=2026-05-01T12%3A00%3A00Z"},
		{
			GetLeaderboard.URL(LeaderboardParams{Hunt: "h", Paginate: new(false), PageSize: 5}),
			"/v1/hunts/h/leaderboard?page_size=5&paginate=false",
		},
	} {
		if tt.got != tt.want {
			t.Errorf("got %s, want %s", tt.got, tt.want)
		}
	}
}
