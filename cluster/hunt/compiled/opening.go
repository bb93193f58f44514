package compiled

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/message"
)

// A time that staff enter may precede the hunt on purpose, as when they record a race that was run on paper. More
// often it is a slip, such as 03:00 for 15:00, which would decide the ranking. Such a time needs a confirmation.

// WarnEarly returns a warning if the hunt was not open yet at a time that staff have entered. A hunt with a scheduled
// start may have been created after that start, so only its time as a draft counts against it from then on.
func (h *Hunt) WarnEarly(at fsm.Time) []message.Message {
	opens := h.Document.StartsAt
	wasDraft := h.Created <= at && at < h.Opened
	if opens == 0 || wasDraft {
		opens = max(opens, h.Opened)
	}
	if at >= opens {
		return nil
	}
	return []message.Message{message.New("the time %v is before the start of the hunt at %v; "+
		"check the date, the hour and the time zone", at, opens)}
}

// WarnEarlyStart is WarnEarly for the start of a team or of a pause. Staff enter these in whole minutes, so they may
// fall in the minute before the hunt's start.
func (h *Hunt) WarnEarlyStart(at fsm.Time) []message.Message {
	const minute = fsm.Time(time.Minute / time.Microsecond)
	if h.WarnEarly(min(at, fsm.Never-minute)+minute) == nil {
		return nil
	}
	return h.WarnEarly(at)
}
