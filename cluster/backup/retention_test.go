package backup

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	format "cairn/store/backup"
	"cairn/store/backup/repository"
)

const year = 365 * 24 * time.Hour

var epoch = time.Date(2026, 5, 1, 0, 0, 30, 0, time.UTC)

func takenAt(t time.Duration, lostFiles int) repository.Description {
	return repository.Description{Manifest: format.Manifest{Started: epoch.Add(t)}, LostFiles: lostFiles}
}

// TestDefaultRetention plays for a week, with random pauses of up to two days, and checks the promises each minute.
func TestDefaultRetention(t *testing.T) {
	schedule := Schedule{Keep: 24}
	for seed := range uint64(6) {
		random := rand.New(rand.NewPCG(seed, 0))
		var kept []repository.Description
		replaced := map[time.Time]time.Time{} // by the start of each backup, that of the next
		var pauseEnd time.Duration

		for elapsed := time.Duration(0); elapsed < 7*24*time.Hour; elapsed += time.Minute {
			now := epoch.Add(elapsed)
			if elapsed >= pauseEnd {
				if len(kept) > 0 {
					replaced[kept[len(kept)-1].Started] = now
				}
				kept = append(kept, takenAt(elapsed, 0))
				if seed > 0 && random.IntN(100) == 0 {
					pauseEnd = elapsed + time.Duration(random.IntN(1<<(2*seed+2)))*time.Minute
				}
			}

			// Data can have been erased a minute before the oldest backup was replaced.
			if end, ok := replaced[kept[0].Started]; (ok && now.Sub(end)+time.Minute > 24*time.Hour) || len(kept) > 70 {
				t.Fatalf("seed %d at %v: %d backups; the oldest was replaced at %v", seed, now, len(kept), end)
			}
			if (elapsed+time.Duration(seed)*time.Minute)%pruneInterval != 0 {
				continue
			}

			for i, expired := range slices.Backward(schedule.expired(kept, now)) {
				if !expired {
					continue
				}
				end, ok := replaced[kept[i].Started]
				hour := end.Truncate(time.Hour)
				standsForHour := hour.After(kept[i].Started) && now.Sub(hour) <= 23*time.Hour
				if !ok || standsForHour || now.Sub(end) <= keepAllFor {
					t.Fatalf("seed %d at %v: the backup of %v to %v has expired", seed, now, kept[i].Started, end)
				}
				kept = slices.Delete(kept, i, i+1)
			}
		}
	}
}

func TestExpired(t *testing.T) {
	const h = time.Hour
	type backups = []repository.Description
	for name, tt := range map[string]struct {
		backups backups
		now     time.Duration
		want    []int // the backups that are kept
	}{
		"the newest three": {
			backups{takenAt(0, 0), takenAt(h, 0), takenAt(2*h, 0), takenAt(3*h, 0)}, 3 * h, []int{1, 2, 3},
		},
		"without changes": {backups{takenAt(0, 0), takenAt(h, 0)}, year, []int{1}},
		"after a pause":   {backups{takenAt(0, 0), takenAt(year, 0)}, year + h, []int{0, 1}},

		"while a file is lost": {backups{takenAt(0, 0), takenAt(h, 1), takenAt(2*h, 1)}, year, []int{0, 2}},
		"a second loss":        {backups{takenAt(0, 0), takenAt(h, 1), takenAt(2*h, 2)}, year, []int{0, 1, 2}},
		"its hunt was deleted": {backups{takenAt(0, 0), takenAt(h, 1), takenAt(year, 0)}, year + h, []int{0, 1, 2}},
		"that was long ago":    {backups{takenAt(0, 0), takenAt(h, 1), takenAt(2*h, 0)}, year, []int{2}},

		"a clock was ahead":       {backups{takenAt(0, 0), takenAt(year, 0), takenAt(h, 0)}, 2 * h, []int{0, 1, 2}},
		"it was ahead a day ago":  {backups{takenAt(0, 0), takenAt(year, 0), takenAt(h, 0)}, 24 * h, []int{2}},
		"a clock was behind":      {backups{takenAt(0, 0), takenAt(-year, 0), takenAt(h, 0)}, h, []int{0, 1, 2}},
		"the clock is behind now": {backups{takenAt(0, 0), takenAt(h, 0), takenAt(-year, 0)}, -year, []int{0, 1, 2}},
	} {
		var kept []int
		for i, expired := range (Schedule{Every: h, Keep: 3}).expired(tt.backups, epoch.Add(tt.now)) {
			if !expired {
				kept = append(kept, i)
			}
		}
		if !slices.Equal(kept, tt.want) {
			t.Errorf("%s: kept %v, want %v", name, kept, tt.want)
		}
	}
}

func TestShortestRetentionKeepsRecentBackups(t *testing.T) {
	backups := []repository.Description{takenAt(0, 0), takenAt(30*time.Minute, 0), takenAt(50*time.Minute, 0)}
	got := (Schedule{Keep: 1}).expired(backups, epoch.Add(51*time.Minute))
	if !slices.Equal(got, []bool{true, false, false}) {
		t.Errorf("expired: %v", got)
	}
}

func TestLastCopyIsNotThinnedOut(t *testing.T) {
	backups := []repository.Description{takenAt(time.Minute, 0), takenAt(2*time.Minute, 1), takenAt(5*time.Minute, 0)}
	if got := (Schedule{Keep: 24}).expired(backups, epoch.Add(20*time.Hour)); slices.Contains(got, true) {
		t.Errorf("expired: %v", got)
	}
}

func TestBeforeDistrustsWrongClocks(t *testing.T) {
	var lineage Lineage
	for _, started := range []time.Duration{0, year, time.Hour, -year, 3 * time.Hour} {
		lineage = append(lineage, Stored{Started: epoch.Add(started)})
	}
	for at, want := range map[time.Duration]int{0: 0, time.Minute: 1, 2 * time.Hour: 3, 4 * time.Hour: 5} {
		if got := lineage.Before(epoch.Add(at), epoch.Add(5*time.Hour)); len(got) != want {
			t.Errorf("%d backups are before %v, want %d", len(got), at, want)
		}
	}
}

func TestLineages(t *testing.T) {
	byCluster := map[string][]Stored{}
	for i, cluster := range []string{"C", "B", "A"} {
		byCluster[cluster] = []Stored{{Cluster: cluster, Started: epoch.Add(time.Duration(i) * time.Hour)}}
	}
	from := func(cluster string, restored time.Duration) repository.Origin {
		return repository.Origin{Cluster: cluster, Restored: epoch.Add(restored)}
	}

	type origins = map[string]repository.Origin
	for name, tt := range map[string]struct {
		origins origins
		want    string
	}{
		"unrelated":                {nil, "[A B C]"},
		"restored twice":           {origins{"B": from("C", time.Minute), "A": from("B", 61*time.Minute)}, "[CBA]"},
		"the original has gone on": {origins{"A": from("B", time.Minute)}, "[B C A]"},
		"a second attempt":         {origins{"B": from("C", time.Minute), "A": from("C", 61*time.Minute)}, "[CBA]"},
		"two attempts at once":     {origins{"B": from("C", time.Minute), "A": from("C", 2*time.Minute)}, "[CB A]"},
	} {
		var got []string
		for i, lineage := range lineages(byCluster, tt.origins) {
			got = append(got, "")
			for _, stored := range lineage {
				got[i] += stored.Cluster
			}
		}
		if fmt.Sprint(got) != tt.want {
			t.Errorf("%s: got %v, want %s", name, got, tt.want)
		}
	}
}
