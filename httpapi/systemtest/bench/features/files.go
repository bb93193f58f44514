package features

import (
	"fmt"
	"slices"
	"strings"

	"cairn/httpapi/rest"
)

// The scenarios in this file read or write users' files.

var photos = Scenario{
	Name: "photos", Input: "4 photos of 1,600 pixels; ten times as many fill a page of the album",
	generate: func(in *Input, size int) {
		in.hunt(object{
			"occasion": "photos",
			"photos":   object{"slideshow": true, "feed": true, "album": true},
			"clues":    []object{{"id": "pose", "points": 10, "answers": []object{{"kind": "photo"}}}},
		})
		for i := range in.teams(4*size, nil) {
			in.files[fmt.Sprint(i, ".jpg")] = in.photo()
		}
		in.files["poster.jpg"] = in.photo()
	},
	Steps: slices.Concat(addTeams, []Step{
		api(rest.RotateTeamToken).each("team").keep("token", "token"),
		api(rest.UploadMedia).each("team").asTeam().body("@$i.jpg").keep("media", "id"),
		api(rest.SubmitGuess).each("team").asTeam().
			body(`{"clue": "pose", "media": "$media", "album": true, "shared": true}`).needed(),
		api(rest.ListInbox).keep("item", "inbox.id"),
		api(rest.AcceptPhoto).each("item").body("{}").needed(),
		api(rest.DownloadSharedPhoto, "thumbnail=true").each("media").atOnce().needed(),
		api(rest.DownloadMedia, "thumbnail=true").each("media").atOnce().note("repeated"),
		api(rest.DownloadMedia).each("media"),
		api(rest.DownloadInboxMedia),
		api(rest.ListGallery),
		api(rest.GetAlbum),
		api(rest.GetPhotoFeed),
		api(rest.GetScreen),
		api(rest.DownloadAlbum),
		api(rest.ExportPhotos),
		api(rest.ExportHunt, "results=true").save("archive.zip"),
		api(rest.ImportArchive, "results=true", "id=copy").body("@archive.zip"),
		cli("media photos h --save saved"),
		cli("media zip h -f -"),
		cli("media get h $media -f -"),
		cli("media upload h poster.jpg"),
		act("restart", restartNode),
		api(rest.DownloadSharedPhoto, "thumbnail=true").each("media").atOnce().note("after a restart"),
		api(rest.ReopenInboxItem).each("item").needed(),
		api(rest.DecideInboxItems).body(`{"decisions": [{"item": "$item", "accept": {}}]}`),
		api(rest.WithdrawPhoto).body(`{"clue": "pose", "media": "$media"}`),
		api(rest.EraseHunt),
	}),
}

var cards = Scenario{
	Name: "cards", Input: "100 teams and 20 stations",
	generate: func(in *Input, size int) {
		in.hunt(object{"clues": textClues(20*size, func(_ int, clue object) {
			clue["answers"] = []object{{"kind": "code"}}
		})})
		in.teams(100*size, nil)
	},
	Steps: slices.Concat(addTeams, []Step{
		api(rest.PrintCards),
		api(rest.PrintStations),
		cli("hunt print h -f -"),
	}),
}

var roster = Scenario{
	Name: "roster", Input: "a list of 1,000 entrants with starts and classes",
	generate: func(in *Input, size int) {
		in.hunt(object{
			"starts_at": "2040-05-01T10:00:00Z", "time_zone": "UTC", "clues": textClues(5, nil),
			"divisions": []object{{"id": "short"}, {"id": "long"}},
		})

		rows := [][]string{{"Name", "Class", "Start"}}
		var added []object
		for i := range 1000 * size {
			name := fmt.Sprintf("%s %s %s", word(i), word(i/len(words)), word(i/len(words)/len(words)))
			class := []string{"short", "long"}[i%2]
			rows = append(rows, []string{name, class, fmt.Sprintf("%d:%02d", 10+i/60%10, i%60)})
			added = append(added, object{"id": fmt.Sprint("a", i), "name": fmt.Sprint("Added ", i), "division": class})
		}
		in.table("entrants", rows)
		in.files["change.json"] = encode(object{"add_teams": added, "shift": "5m"})
	},
	Steps: slices.Concat(createHunt, []Step{
		api(rest.ReadRoster, "hunt=h").body("@entrants.csv").note("CSV"),
		api(rest.ReadRoster, "hunt=h").body("@entrants.xlsx").note("workbook"),
		cli("team import h entrants.csv --yes").needed(),
		cli("team import h entrants.xlsx --yes").note("teams exist"),
		api(rest.ReadRoster, "hunt=h").body("@entrants.csv").note("teams exist"),
		api(rest.GetStarts),
		api(rest.ShiftTeams, "confirm=true"),
		api(rest.ChangeHunt, "confirm=true").body("@change.json"),
		api(rest.TrashHunt).needed(),
		api(rest.UntrashHunt).needed(),
		api(rest.DeleteHunt),
	}),
}

var imports = Scenario{
	Name: "imports", Input: "200 questions or waypoints, and a list of 50 lines",
	generate: func(in *Input, size int) {
		rows := [][]string{{"Question", "Answer", "Points", "Hint"}}
		var waypoints, lines strings.Builder
		for i := range 200 * size {
			question := fmt.Sprintf("What is behind the %s at stop %d?", word(i+3), i)
			rows = append(rows, []string{question, answerOf(i), "10", "Up"})
			fmt.Fprintf(&waypoints, `<wpt lat="47.%04d" lon="8.%04d"><name>Stop %d</name></wpt>`, i/50*20, i%50*20, i)
		}
		for _, row := range rows[1 : 1+50*size] {
			fmt.Fprintf(&lines, "%s %s\n", row[0], row[1])
		}
		in.table("quiz", rows)
		in.files["list.txt"] = []byte(lines.String())
		in.files["walk.gpx"] = fmt.Appendf(nil, `<gpx version="1.1" xmlns="http://www.topografix.com/GPX/1/1">%s</gpx>`, &waypoints)

		// The hunt has the questions of the table, but each tenth in other words.
		in.hunt(object{"clues": textClues(200*size, func(i int, clue object) {
			clue["prompt"] = rows[i+1][0]
			if i%10 == 0 {
				clue["prompt"] = strings.Replace(rows[i+1][0], "behind", "near", 1)
			}
			delete(clue, "title")
		})})
	},
	Steps: []Step{
		api(rest.ImportHunt, "name=quiz.csv").body("@quiz.csv"),
		api(rest.ImportHunt, "name=quiz.xlsx").body("@quiz.xlsx"),
		api(rest.ImportHunt, "name=list.txt").body("@list.txt"),
		api(rest.ImportHunt, "name=walk.gpx").body("@walk.gpx"),
		cli("hunt import quiz.xlsx"),
		cli("hunt create -f hunt.json").needed(),
		api(rest.ImportHunt, "name=quiz.csv", "hunt=h", "yes=same").body("@quiz.csv"),
		cli("hunt import quiz.csv --into h --changed same --missing keep --force --yes"),
		cli("hunt confirm h --all"),
	},
}
