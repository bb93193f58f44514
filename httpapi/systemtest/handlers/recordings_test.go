package handlers

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"fmt"
	"image"
	"image/png"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// recordedPlace is in each file of testdata/recordings.
const recordedPlace = "+47.2057+008.5000/"

func recordingFile(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(repository + "/testdata/recordings/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestRecordingsLoseTheirPlace(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, photoHunt("g"))
	red := s.team(t, "g", "red")
	upload := func(token, query, file string) (m rest.Media, stored string) {
		t.Helper()
		s.must(t, &m, "POST", "/v1/hunts/g/media"+query, token, file)
		return m, s.must(t, nil, "GET", "/v1/hunts/g/media/"+m.ID, token, "").body
	}

	var page bytes.Buffer
	z := zip.NewWriter(&page)
	for name, content := range map[string]string{"index.html": "<p>", "a.mp3": recordingFile(t, "place.mp3")} {
		w, _ := z.CreateHeader(&zip.FileHeader{Name: name})
		w.Write([]byte(content))
	}
	z.Close()

	for _, tt := range []struct {
		token, query, file, mediaType string
		keepsPlace, hevc              bool
	}{
		{red, "", recordingFile(t, "place.mov"), "video/mp4", false, false},
		{apitest.Organizer, "?clean=true", recordingFile(t, "place.mp4"), "video/mp4", false, false},
		{apitest.Organizer, "?clean=true", recordingFile(t, "place-hevc.mov"), "video/quicktime", false, true},
		{apitest.Organizer, "?clean=true", recordingFile(t, "place.mp3"), "audio/mpeg", false, false},
		{apitest.Organizer, "?page=true", page.String(), "application/zip", false, false},
		{apitest.Organizer, "?clean=true", recordedPlace, "text/plain; charset=utf-8", true, false},
		{apitest.Organizer, "", recordingFile(t, "place.mp4"), "video/mp4", false, false},
		{apitest.Organizer, "?keep_metadata=true", recordingFile(t, "place.mp4"), "video/mp4", true, false},
	} {
		m, stored := upload(tt.token, tt.query, tt.file)
		if m.Type != tt.mediaType || m.HEVC != tt.hevc || strings.Contains(stored, recordedPlace) != tt.keepsPlace {
			t.Errorf("%s%s: got %+v", tt.mediaType, tt.query, m)
		}
	}

	const avi = "RIFF\x00\x00\x00\x00AVI LIST"
	s.do(t, "POST", "/v1/hunts/g/media?clean=true", apitest.Organizer, avi).is(t, 400, "a format that is not cleaned")
}

func TestArchivedRecordingsAreCleaned(t *testing.T) {
	video := recordingFile(t, "place.mov")
	sound := recordingFile(t, "place.mp3")
	puzzle := recordingFile(t, "place.m4a")
	const unusual = "RIFF\x00\x00\x00\x00AVI LIST"

	from := newServer(t)
	from.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, fmt.Sprintf(`{"id":"h","clues":[{"id":"a","answers":["x"],
		"prompt":"[](media:%s#video) ![](media:%s) [](media:%s) [](media:%s#video)"}]}`,
		mediaID(video), mediaID(sound), mediaID(puzzle), mediaID(unusual)))
	for _, file := range []string{video, sound, puzzle, unusual} {
		from.must(t, nil, "POST", "/v1/hunts/h/media", apitest.Organizer, file)
	}

	to := newServer(t)
	to.must(t, nil, "POST", "/v1/archives", apitest.Organizer,
		from.must(t, nil, "GET", "/v1/hunts/h/export", apitest.Organizer, "").body)
	red := to.team(t, "h", "red")
	clues := to.must(t, nil, "GET", "/v1/hunts/h/teams/red/clues", red, "").body

	var kept []bool
	for _, id := range regexp.MustCompile(`[0-9a-f]{64}`).FindAllString(clues, -1) {
		file := to.must(t, nil, "GET", "/v1/hunts/h/media/"+id, red, "").body
		kept = append(kept, file == unusual || strings.Contains(file, recordedPlace))
	}
	if want := []bool{false, false, true, true}; !slices.Equal(kept, want) {
		t.Errorf("the files were kept: %v, want %v", kept, want)
	}
}

// A recording is unpacked to the disk to be cleaned, which happens before there is a hunt with a quota.
func TestArchiveIsNotUnpackedBeyondTheQuota(t *testing.T) {
	sound := recordingFile(t, "place.mp3") + strings.Repeat("\x00", 2<<20)
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
		fmt.Sprintf(`{"id":"h","clues":[{"id":"a","answers":["x"],"prompt":"[](media:%s#audio)"}]}`, mediaID(sound)))
	s.must(t, nil, "POST", "/v1/hunts/h/media", apitest.Organizer, sound)
	archive := s.must(t, nil, "GET", "/v1/hunts/h/export", apitest.Organizer, "").body

	ada := s.creator(t, "Ada")
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"file_bytes":1048576}`)
	a := s.do(t, "POST", "/v1/archives?id=copy", ada.Secret, archive)
	if hunts := s.listed(t, ada.Secret); !strings.Contains(a.body, "quota allows 1 MiB") || len(hunts) > 0 {
		t.Errorf("the import has created %q: %s", hunts, a.body)
	}
}

func TestKeptPositionGetsWarnings(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"g","state":"draft"}`)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, photoHunt("other"))

	clip := recordingFile(t, "place.mov")
	var page bytes.Buffer
	z := zip.NewWriter(&page)
	for name, content := range map[string]string{"index.html": "<p>", "a.mov": clip} {
		w, _ := z.Create(name)
		w.Write([]byte(content))
	}
	z.Close()

	upload := func(query, file string) string {
		var m rest.Media
		s.must(t, &m, "POST", "/v1/hunts/g/media"+query, apitest.Organizer, file)
		return m.ID
	}
	doc := fmt.Sprintf(`{"id":"g","state":"draft","clues":[{"id":"a","answers":["x"],"prompt":"[](media:%s#video)",`+
		`"files":[{"name":"a.mov","media":%q}]},{"id":"b","answers":["y"],"page":%q}]}`,
		upload("?clean=true", clip), upload("?keep_metadata=true", clip), upload("", page.String()))

	archive := func() string {
		return s.must(t, nil, "GET", "/v1/hunts/g/export", apitest.Organizer, "").body
	}
	rehearse := func(doc string) string {
		return s.must(t, nil, "POST", "/v1/hunts:rehearse", apitest.Organizer, `{"document":`+doc+`}`).body
	}
	for _, tt := range []struct{ step, response string }{
		{"rehearsal", rehearse(doc)},
		{"save", s.must(t, nil, "PUT", "/v1/hunts/g", apitest.Organizer, doc, "If-Match", "*").body},
		{"import", s.must(t, nil, "POST", "/v1/archives?id=copy", apitest.Organizer, archive()).body},
		{"start", s.must(t, nil, "POST", "/v1/hunts/g/state", apitest.Organizer, `{"state":"open"}`).body},
	} {
		if strings.Count(tt.response, "where it was made") != 2 || strings.Contains(tt.response, "clues[0].prompt") {
			t.Errorf("the %s does not warn of exactly the download and the page: %s", tt.step, tt.response)
		}
	}

	if got := rehearse(strings.Replace(doc, `"g"`, `"other"`, 1)); strings.Contains(got, "where it was made") {
		t.Errorf("a rehearsal has reported on the files of another hunt: %s", got)
	}
}

func TestSearchForPositionsSaysWhereItStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"g","state":"draft"}`)
		var download bytes.Buffer
		z := zip.NewWriter(&download)
		const bzip2 = 12
		z.CreateRaw(&zip.FileHeader{Name: "unreadable", Method: bzip2})
		w, _ := z.Create("a.mov")
		w.Write([]byte(recordingFile(t, "place.mov")))
		z.Close()

		// One save searches 1,000 files, and the archive follows them.
		var clues []string
		for i := range 1001 {
			content := fmt.Sprint("file ", i)
			if i == 1000 {
				content = download.String()
			}
			s.must(t, nil, "POST", "/v1/hunts/g/media", apitest.Organizer, content)
			clues = append(clues,
				fmt.Sprintf(`{"id":"c%d","answers":["x"],"files":[{"name":"f","media":%q}]}`, i, mediaID(content)))
		}
		doc := `{"id":"g","state":"draft","clues":[` + strings.Join(clues, ",") + `]}`

		for _, want := range []string{"not yet checked", "where it was made"} {
			var saved rest.Hunt
			s.must(t, &saved, "PUT", "/v1/hunts/g", apitest.Organizer, doc, "If-Match", "*")
			ofFiles := slices.DeleteFunc(saved.Warnings, func(w rest.FieldError) bool {
				return !strings.HasPrefix(w.Detail, "has a file")
			})
			if len(ofFiles) != 1 || !strings.Contains(ofFiles[0].Detail, want) {
				t.Errorf("the warnings are %+v, want %q", ofFiles, want)
			}
		}
	})
}

func TestNewClipReplacesAbandonedOne(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, photoHunt("g"))
	red := s.team(t, "g", "red")
	blue := s.team(t, "g", "blue")
	upload := func(token string, size int) string {
		t.Helper()
		padding := string(binary.BigEndian.AppendUint32(nil, uint32(size+8))) + "mdat" + strings.Repeat("x", size)
		var m rest.Media
		s.must(t, &m, "POST", "/v1/hunts/g/media", token, recordingFile(t, "place.mp4")+padding)
		return m.ID
	}

	abandoned := upload(red, 6<<20)
	others := upload(blue, 5<<20)
	if upload(red, 6<<20) != abandoned || s.cluster.Calls("PurgeBlobs") != 0 {
		t.Fatal("a repeated upload has replaced itself")
	}
	newer := upload(red, 6<<20+1)

	for id, want := range map[string]int{abandoned: 404, others: 200, newer: 200} {
		s.do(t, "HEAD", "/v1/hunts/g/media/"+id, apitest.Organizer, "").is(t, want, id)
	}
	if s.cluster.Calls("PurgeBlobs") != 1 {
		t.Error("the content of the abandoned clip was not deleted")
	}
}

func TestThumbnails(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, photoHunt("g"))
	red := s.team(t, "g", "red")
	var wide bytes.Buffer
	if err := png.Encode(&wide, image.NewGray(image.Rect(0, 0, 800, 200))); err != nil {
		t.Fatal(err)
	}
	s.must(t, nil, "POST", "/v1/hunts/g/media", red, wide.String())
	file := "/v1/hunts/g/media/" + mediaID(wide.String())

	opened := s.cluster.Calls("OpenBlob")
	for range 2 {
		a := s.must(t, nil, "GET", file+"?thumbnail=true", apitest.Organizer, "")
		config, format, err := image.DecodeConfig(strings.NewReader(a.body))
		if err != nil || format != "jpeg" || config.Width != 384 || config.Height != 96 ||
			!strings.Contains(a.header.Get("Cache-Control"), "no-store") {
			t.Errorf("got %s %+v, %v, with %v", format, config, err, a.header)
		}
	}
	if s.cluster.Calls("OpenBlob") != opened+1 {
		t.Error("the thumbnail was drawn twice")
	}

	if s.must(t, nil, "GET", file+"?thumbnail=true", red, "").body != wide.String() {
		t.Error("a team has got a thumbnail")
	}
	s.must(t, nil, "DELETE", file, apitest.Organizer, "")
	s.do(t, "GET", file+"?thumbnail=true", apitest.Organizer, "").is(t, 404, "after the deletion")
}
