//go:build full

package e2e

import (
	"archive/zip"
	"bytes"
	endian "encoding/binary"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/rest"
)

// recording is a file with a position, written as some device or editor does.
type recording struct {
	name     string
	ffmpeg   string // the arguments that make it
	exiftool string // those that then add the position, unless FFmpeg has

	download bool // a hunt file's link to it is a download, because browsers do not play such files
	unwarned bool // the search in files that are kept does not look where its position is
}

const (
	isoPosition = "+47.2057+008.5000/"
	locationTag = " -metadata location=" + isoPosition
	copyClip    = "-i clip.mp4 -c copy"
	withCover   = "-i clip.mp4 -i photo.jpg -map 0:a -map 1 -c:v copy -disposition:v attached_pic"
)

var recordings = []recording{
	{
		name:     "iphone.mov",
		ffmpeg:   copyClip + " -metadata:s:v rotate=90",
		exiftool: "-Keys:GPSCoordinates=47.2057,8.5",
	},
	{
		name:     "hevc.mov",
		ffmpeg:   "-i clip.mp4 -c:v libx265 -x265-params log-level=none -tag:v hvc1",
		exiftool: "-Keys:GPSCoordinates=47.2057,8.5",
	},
	{name: "android.mp4", ffmpeg: copyClip + " -brand mp42", exiftool: "-UserData:GPSCoordinates=47.2057,8.5"},
	{name: "edited.mp4", ffmpeg: copyClip + " -movflags faststart", exiftool: "-XMP:GPSLatitude=47.2057"},
	{name: "fragments.mp4", ffmpeg: copyClip + " -movflags frag_keyframe+empty_moov" + locationTag},
	{name: "brand.m4v", ffmpeg: copyClip + " -brand M4VP" + locationTag},
	{name: "phone.3gp", ffmpeg: copyClip + locationTag, download: true},
	{name: "phone.3g2", ffmpeg: copyClip + locationTag, download: true},
	{name: "gopro.mov", ffmpeg: "-i clip.mp4 -f data -i gpmf.bin -map 0 -map 1 -c copy -tag:d gpmd"},
	{name: "drone.mp4", ffmpeg: "-i clip.mp4 -i flight.srt -c copy -c:s mov_text", unwarned: true},
	{name: "tags.webm", ffmpeg: "-i clip.mp4" + locationTag},
	{name: "cover.mkv", ffmpeg: copyClip + " -attach photo.jpg -metadata:s:t mimetype=image/jpeg", download: true},
	{name: "memo.m4a", ffmpeg: copyClip + " -vn", exiftool: "-UserData:GPSCoordinates=47.2057,8.5"},
	{name: "cover.m4a", ffmpeg: withCover},
	{name: "cover.mp3", ffmpeg: withCover},
	{name: "cover.flac", ffmpeg: withCover},
	{name: "tags.ogg", ffmpeg: "-i clip.mp4 -vn" + locationTag},
	{name: "tags.opus", ffmpeg: "-i clip.mp4 -vn" + locationTag},
	{name: "tags.wav", ffmpeg: "-i clip.mp4 -vn -metadata comment=" + isoPosition},
}

// studio is a directory with the recordings, and a node to which they are sent.
type studio struct {
	*cluster
	dir      string
	examined map[string]examination // by content
}

// examination is what ExifTool and FFmpeg find in a file.
type examination struct {
	position bool
	played   string // the hashes of the decoded and rotated picture, and of the sound
}

func (s *studio) run(program, arguments string) string {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), needProgram(s.t, program), strings.Fields(arguments)...)
	var stderr bytes.Buffer
	cmd.Dir = s.dir
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil || stderr.Len() > 0 {
		s.t.Fatalf("%s %s: %v\n%s", program, arguments, err, &stderr)
	}
	return string(out)
}

func (s *studio) ffmpeg(arguments string) string {
	s.t.Helper()
	return s.run("ffmpeg", "-loglevel error -xerror "+arguments)
}

func (s *studio) write(name string, content []byte) string {
	path := filepath.Join(s.dir, name)
	failOn(s.t, os.MkdirAll(filepath.Dir(path), 0o700))
	failOn(s.t, os.WriteFile(path, content, 0o600))
	return path
}

func (s *studio) read(name string) []byte {
	content, err := os.ReadFile(filepath.Join(s.dir, name))
	failOn(s.t, err)
	return content
}

// gpmfSample returns a position in GoPro's format for tracks of data (github.com/gopro/gpmf-parser).
func gpmfSample() []byte {
	item := func(key string, kind byte, size, count int, value []byte) []byte {
		return slices.Concat([]byte(key), []byte{kind, byte(size), 0, byte(count)}, value)
	}
	nested := func(key string, value []byte) []byte { return item(key, 0, 1, len(value), value) }
	integers := func(values ...int32) []byte {
		data, _ := endian.Append(nil, endian.BigEndian, values)
		return data
	}

	scale := item("SCAL", 'l', 4, 5, integers(1e7, 1e7, 1, 1, 1))
	fix := item("GPS5", 'l', 20, 1, integers(47.2057e7, 8.5e7, 0, 0, 0))
	return nested("DEVC", nested("STRM", append(scale, fix...)))
}

func newStudio(t *testing.T) *studio {
	needProgram(t, "ffmpeg")
	needProgram(t, "exiftool")
	s := &studio{cluster: start(t, 1), dir: t.TempDir(), examined: map[string]examination{}}

	s.ffmpeg("-f lavfi -i testsrc=size=176x144:rate=5:duration=1 -f lavfi -i sine=duration=1 -pix_fmt yuv420p clip.mp4")
	s.ffmpeg("-i clip.mp4 -frames:v 1 photo.jpg")
	s.run("exiftool", "-q -overwrite_original -GPSLatitude=47.2057 -GPSLatitudeRef=N photo.jpg")
	s.write("gpmf.bin", gpmfSample())
	s.write("flight.srt", []byte("1\n00:00:00,000 --> 00:00:01,000\nF/2.8, GPS (8.5000, 47.2057, 19), D 2.0m\n"))

	for _, r := range recordings {
		s.ffmpeg(r.ffmpeg + " " + r.name)
		if r.exiftool != "" {
			s.run("exiftool", "-q -overwrite_original "+r.exiftool+" "+r.name)
		}
	}
	return s
}

func (s *studio) examine(name string, content []byte) examination {
	s.t.Helper()
	e, known := s.examined[string(content)]
	if known {
		return e
	}

	file := "examined" + filepath.Ext(name)
	s.write(file, content)
	tags := s.run("exiftool", "-duplicates -extractEmbedded -unknown -n --System:all "+file)

	// ExifTool does not read the Exif data of a cover, so the cover itself counts as a position.
	const latitude = "47.205"
	e.position = strings.Contains(tags, latitude) || bytes.Contains(content, []byte(latitude)) ||
		bytes.Contains(content, s.read("photo.jpg"))
	e.played = s.ffmpeg("-i " + file + " -map 0:V? -map 0:a? -f streamhash -")
	s.examined[string(content)] = e
	return e
}

// wantClean checks that a file has lost its position, and is played exactly as the original.
func (s *studio) wantClean(path, name string, content []byte) {
	s.t.Helper()
	original := s.examine(name, s.read(name))
	if !original.position {
		s.t.Errorf("%s was made without a position", name)
	}

	got := s.examine(name, content)
	if got.position {
		s.t.Errorf("%s: %s has kept its position", path, name)
	}
	if got.played != original.played {
		s.t.Errorf("%s: %s is played as\n%swant\n%s", path, name, got.played, original.played)
	}
}

func (s *studio) must(method, path, token string, body []byte, out any) []byte {
	s.t.Helper()
	status, _, response := s.send(0, method, path, token, bytes.NewReader(body), "If-Match", "*")
	if status >= http.StatusBadRequest {
		s.t.Fatalf("%s %s: %d %s", method, path, status, response)
	}
	if out != nil {
		failOn(s.t, json.Unmarshal(response, out))
	}
	return response
}

func (s *studio) addTeam(hunt, id string) (token string) {
	var team rest.TeamCreated
	s.must("POST", "/v1/hunts/"+hunt+"/teams", s.AdminToken(), fmt.Appendf(nil, `{"id":%q,"name":%[1]q}`, id), &team)
	return team.Token
}

// huntWith returns a hunt with a clue for each recording, whose prompt has its link, and a last clue with a page.
func huntWith(id string, link func(recording) string, page string) []byte {
	text := fmt.Appendf(nil, "id: %s\nclues:\n", id)
	for i, r := range recordings {
		text = fmt.Appendf(text, "- {id: c%d, answers: [x], prompt: '[Play](%s)'}\n", i, link(r))
	}
	return fmt.Appendf(text, "- {id: page, answers: [x], page: %q}\n", page)
}

// pageFiles are the names of the files in the interactive page, besides its index.
var pageFiles = []string{"photo.jpg", "iphone.mov", "phone.3g2", "cover.mp3"}

// makePage writes the directory of an interactive page, and returns it as a zip archive.
func (s *studio) makePage() []byte {
	s.write("page/index.html", []byte("<img src=photo.jpg>"))
	for _, name := range pageFiles {
		s.write("page/"+name, s.read(name))
	}

	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	failOn(s.t, w.AddFS(os.DirFS(filepath.Join(s.dir, "page"))))
	failOn(s.t, w.Close())
	return archive.Bytes()
}

// checkRecordings downloads the files of a result of huntWith as a team, and returns the page. Each recording must be
// clean, or else unchanged if isKept says so.
func (s *studio) checkRecordings(hunt string, isKept func(recording) bool) (page []byte) {
	s.t.Helper()
	path := "/v1/hunts/" + hunt
	token := s.addTeam(hunt, "red")
	clues := s.must("GET", path+"/teams/red/clues", token, nil, nil)
	ids := regexp.MustCompile(`[0-9a-f]{64}`).FindAllString(string(clues), -1)
	if len(ids) != len(recordings)+1 {
		s.t.Fatalf("%s: the team sees %d files: %s", hunt, len(ids), clues)
	}

	for i, r := range recordings {
		content := s.must("GET", path+"/media/"+ids[i], token, nil, nil)
		if !isKept(r) {
			s.wantClean(hunt, r.name, content)
		} else if !bytes.Equal(content, s.read(r.name)) {
			s.t.Errorf("%s: %s was changed", hunt, r.name)
		}
	}

	// A team gets the files of this archive one by one.
	return s.must("GET", path+"/media/"+ids[len(recordings)], s.AdminToken(), nil, nil)
}

func (s *studio) checkPage(hunt string, archive []byte) {
	s.t.Helper()
	page, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	failOn(s.t, err)
	for _, name := range pageFiles {
		content, err := fs.ReadFile(page, name)
		failOn(s.t, err)
		s.wantClean(hunt+", in the page", name, content)
	}
}

// wantWarnings checks that a response warns of the position of each recording that was kept, and of no other.
func (s *studio) wantWarnings(path, response string, isKept func(recording) bool) {
	s.t.Helper()
	for i, r := range recordings {
		warning := regexp.MustCompile(fmt.Sprintf(`clues\[%d\]\.prompt\W+(detail\W+)?has a file that tells`, i))
		if got, want := warning.MatchString(response), isKept(r) && !r.unwarned; got != want {
			s.t.Errorf("%s: the warning about %s is %t, want %t", path, r.name, got, want)
		}
	}
}

const keepMetadata = "?keep_metadata=true"

// uploadAll creates a result of huntWith through the API, and returns the response to saving it.
func (s *studio) uploadAll(hunt, fileQuery, pageQuery string, page []byte) string {
	path := "/v1/hunts/" + hunt
	s.must("POST", "/v1/hunts", s.AdminToken(), []byte(`{"id":"`+hunt+`","clues":[{"id":"a","answers":["x"]}]}`), nil)
	upload := func(query string, content []byte) (m rest.Media) {
		s.must("POST", path+"/media"+query, s.AdminToken(), content, &m)
		return m
	}

	link := func(r recording) string {
		m := upload(fileQuery, s.read(r.name))
		if want := r.name == "hevc.mov" && fileQuery != keepMetadata; m.HEVC != want {
			s.t.Errorf("%s: HEVC is %t for %s", hunt, m.HEVC, r.name)
		}
		return "media:" + m.ID + "#video"
	}
	return string(s.must("PUT", path, s.AdminToken(), huntWith(hunt, link, upload(pageQuery, page).ID), nil))
}

// TestInteropRecordings sends files that FFmpeg and ExifTool have made along each path from an organizer to a team,
// and has the same programs read what the team downloads.
func TestInteropRecordings(t *testing.T) {
	interop(t)
	s := newStudio(t)
	page := s.makePage()
	all := func(recording) bool { return true }
	none := func(recording) bool { return false }

	// The console uploads with these parameters.
	s.wantWarnings("console", s.uploadAll("console", "?clean=true", "?page=true", page), none)
	s.checkPage("console", s.checkRecordings("console", none))

	s.wantWarnings("no parameters", s.uploadAll("plain", "", "", page), none)
	s.checkRecordings("plain", none)

	// On request, the API keeps the files and warns. An archive of that hunt is like one of version 1.0.0.
	s.wantWarnings("API", s.uploadAll("api", keepMetadata, "", page), all)
	archive := s.must("GET", "/v1/hunts/api/export", s.AdminToken(), nil, nil)
	imported := string(s.must("POST", "/v1/archives?id=archive", s.AdminToken(), archive, nil))
	s.wantWarnings("archive", imported, none)
	s.checkRecordings("archive", none)
	if !strings.Contains(imported, `.page","detail":"has a file that tells`) {
		t.Errorf("an archive's page is kept, and must get a warning: %s", imported)
	}

	isDownload := func(r recording) bool { return r.download }
	for _, c := range []struct {
		hunt, setting string
		isKept        func(recording) bool
	}{{"file", "", none}, {"first-defaults", "defaults: 1\n", isDownload}} {
		text := huntWith(c.hunt, func(r recording) string { return r.name }, "page")
		created := s.cli("hunt", "create", "-f", s.write("hunt.yaml", append(text, c.setting...)))
		if created.code != 0 || !strings.Contains(created.stderr, `"hevc.mov" is in HEVC`) {
			t.Fatalf("hunt create must succeed, and warn of HEVC: %+v", created)
		}
		s.wantWarnings(c.hunt, created.stderr, c.isKept)
		s.checkPage(c.hunt, s.checkRecordings(c.hunt, c.isKept))
	}

	for _, r := range recordings {
		id := strings.TrimSpace(s.mustCLI("media", "upload", "api", filepath.Join(s.dir, r.name)))
		s.wantClean("media upload", r.name, s.must("GET", "/v1/hunts/api/media/"+id, s.AdminToken(), nil, nil))
	}

	s.checkRejections()
	s.checkTeamVideos()
}

// checkRejections uploads formats that have tags, but cannot be cleaned.
func (s *studio) checkRejections() {
	for name, arguments := range map[string]string{
		"a.avi": "", "a.wmv": "", "a.flv": "-an", "a.caf": "-vn", "a.aiff": "-vn", "a.wav": "-vn -rf64 always",
	} {
		s.ffmpeg("-i clip.mp4 " + arguments + " -metadata comment=" + isoPosition + " " + name)
		_, _, body := s.send(0, "POST", "/v1/hunts/api/media?clean=true", s.AdminToken(), bytes.NewReader(s.read(name)))
		if !bytes.Contains(body, []byte("convert it")) {
			s.t.Errorf("%s must be rejected with advice: %s", name, body)
		}
	}
}

func (s *studio) checkTeamVideos() {
	const path = "/v1/hunts/clips/media"
	s.must("POST", "/v1/hunts", s.AdminToken(), []byte(`{id: clips, clues: [{id: a, answers: [{kind: video}]}]}`), nil)

	// A cut without encoding keeps all frames since the last key frame, and hides them with an edit list.
	s.ffmpeg("-f lavfi -i testsrc=size=64x64:rate=5:duration=50 -pix_fmt yuv420p -g 1000 -sc_threshold 0 long.mov")
	s.ffmpeg("-ss 40 -i long.mov -c copy" + locationTag + " cut.mov")
	frames := s.run("ffprobe", "-loglevel error -show_entries stream=nb_frames,duration -of csv cut.mov")
	if strings.TrimSpace(frames) != "stream,10.000000,250" {
		s.t.Fatalf("the cut must play 10 seconds, and have the frames of 50: %s", frames)
	}

	// Each of these takes more than half of the space for a team's uploads that no guess names.
	for i, name := range []string{"first.mp4", "second.mp4"} {
		s.ffmpeg(fmt.Sprintf("-f lavfi -i color=size=640x480:duration=1,noise=alls=100:allf=t:all_seed=%d "+
			"-frames:v 8 -pix_fmt yuv420p -preset ultrafast -qp 1%s %s", i, locationTag, name))
		if size := len(s.read(name)); size < 5<<20 {
			s.t.Fatalf("%s has only %d bytes", name, size)
		}
	}

	token := s.addTeam("clips", "red")
	for _, name := range []string{
		"iphone.mov", "hevc.mov", "android.mp4", "phone.3gp", "phone.3g2", "gopro.mov", "tags.webm", "cut.mov",
		"first.mp4", "second.mp4",
	} {
		var m rest.Media
		s.must("POST", path, token, s.read(name), &m)
		s.wantClean("team", name, s.must("GET", path+"/"+m.ID, token, nil, nil))
	}

	for name, want := range map[string]string{"long.mov": "longer than 30 seconds", "cover.mp3": "MP4, MOV or WebM"} {
		_, _, body := s.send(0, "POST", path, token, bytes.NewReader(s.read(name)))
		if !bytes.Contains(body, []byte(want)) {
			s.t.Errorf("a team's %s: got %s, want %q", name, body, want)
		}
	}
}
