package lint

import (
	"cairn/cluster/hunt/document"
	"cairn/fsm/message"
)

// Over plain HTTP, browsers allow no location, live camera, service worker or cryptography. The app replaces the live
// camera by the phone's camera app, so codes, photos and videos work. What remains are these two consequences.
const (
	noCheckIn = "needs the phone's location, which phones do not allow because this server's address has no HTTPS"
	noOffline = "works only while the page stays open, if at all, because this server's address has no HTTPS"
)

// WalkNeedsAddress replaces all other advice for a walk. Printed codes would not help, because teams leave the Wi-Fi.
var WalkNeedsAddress = message.Plain("Phones cannot play a walk yet. They need a public address that begins with " +
	"https, to share their location and to reach the hunt beyond your Wi-Fi.")

// WithoutHTTPS returns what players cannot do if they reach the server over plain HTTP. There is one warning
// for each consequence, at the first setting that has it.
func WithoutHTTPS(d *document.Document) document.Problems {
	if d.Occasion == document.Walk {
		return document.Problems{{Path: "occasion", Detail: WalkNeedsAddress}}
	}

	var w report
	first := ""
	affected := 0
	for i := range d.Clues {
		if field := d.Clues[i].NeedsPosition(); field != "" {
			if affected == 0 {
				first = under(at("clues", i), field)
			}
			affected++
		}
	}

	problem := message.Plain(noCheckIn)
	if affected > 1 {
		problem = message.New("%s (%d clues are affected)", problem, affected)
	}
	if affected > 0 {
		w.add(first, "%s; use a printed code instead, or play at an address with HTTPS", problem)
	}

	if d.Offline != "" {
		w.add("offline", "%s; turn it off, or play at an address with HTTPS", noOffline)
	}
	return document.Problems(w)
}
