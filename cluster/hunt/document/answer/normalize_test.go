package answer

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
	"pgregory.net/rapid"
)

// TestNormalizationVectors pins behavior that organizers rely on: changing the table can reject
// answers that used to be accepted.
func TestNormalizationVectors(t *testing.T) {
	text, err := os.ReadFile("../../../../testdata/hunts/normalize.txt")
	if err != nil {
		t.Fatal(err)
	}
	tested := 0
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		word, rest, _ := strings.Cut(line, " ")
		i := slices.Index(NormalizationNames(), word)
		n, ok := Normalization(i), i >= 0
		in, err1 := strconv.QuotedPrefix(strings.TrimSpace(rest))
		out := strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(rest), in))
		in, err2 := strconv.Unquote(in)
		want, err3 := strconv.Unquote(out)
		if !ok || err1 != nil || err2 != nil || err3 != nil {
			t.Fatalf("cannot read the line %s", line)
		}
		if got := n.Apply(in); got != want {
			t.Errorf("%v of %+q: got %+q, want %+q", n, in, got, want)
		}
		tested++
	}
	if tested < 50 {
		t.Fatalf("only %d vectors found", tested)
	}
}

// TestEveryCharacter checks all assigned characters. The alnum form is idempotent, contains only
// letters, marks and numbers, and drops no letter except those treated as punctuation or a degree
// sign. Case is ignored, and the digits of every script map to 0 to 9.
func TestEveryCharacter(t *testing.T) {
	digits := 0
	for c := rune(0); c <= unicode.MaxRune; c++ {
		if !unicode.IsGraphic(c) && !isInvisible(c) {
			continue
		}
		form := Alnum.Apply(string(c))
		if again := Alnum.Apply(form); again != form {
			t.Errorf("%U: %+q becomes %+q when normalized again", c, form, again)
		}
		if other := unicode.SimpleFold(c); other != c && !unicode.IsMark(c) && !unicode.IsMark(other) {
			for _, n := range []Normalization{Letters, Alnum, Loose, Case} {
				if a, b := n.Apply(string(c)), n.Apply(string(other)); a != b {
					t.Errorf("%U and %U differ by case only, but their %v forms are %+q and %+q", c, other, n, a, b)
				}
			}
		}
		if strings.ContainsFunc(form, func(c rune) bool { return !unicode.In(c, unicode.L, unicode.M, unicode.N) }) {
			t.Errorf("%U: the alnum form is %+q", c, form)
		}
		isLetter := func(c rune) bool {
			return unicode.IsLetter(c) && !isInvisible(c) && !strings.ContainsRune("ʹʺʻʼʽʾʿˮ\u0640", c)
		}
		if form == "" && c != 'º' && strings.ContainsFunc(norm.NFKD.String(string(c)), isLetter) {
			t.Errorf("the letter %U is dropped", c)
		}
		if unicode.IsDigit(c) {
			if want := strconv.Itoa(digits % 10); form != want || Loose.Apply(string(c)) != want {
				t.Errorf("the digit %U becomes %q, want %s", c, form, want)
			}
			digits++
		}
		if unicode.In(c, unicode.Sc, unicode.So) && c != '\u2800' && Loose.Apply(string(c)) == "" {
			t.Errorf("loose drops the symbol %U", c)
		}
	}
}

// anyText generates strings rich in edge cases.
func anyText() *rapid.Generator[string] {
	awkward := rapid.SampledFrom([]rune(
		"aZ0 \t\n!-.,/²ºйเ\u0e49\u0e34ßẞİıςΣσé\u0301\u0308\u0345ﬁﬃＡ１½Ⅷ등\u1103\u1173日ﾊﾞטָّ٣हि🙂Ꭰꭰ\u200d\ufe0f\u00ad\u034f\U00011133",
	))
	return rapid.StringOfN(rapid.OneOf(awkward, rapid.Rune()), 0, 60, -1)
}

// TestIgnoredDifferences checks that all normalizations except Exact ignore Unicode composition
// and surrounding white space, and that the lenient ones ignore invisible characters anywhere.
func TestIgnoredDifferences(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := anyText().Draw(t, "text")
		runes := []rune(s)
		i := rapid.IntRange(0, len(runes)).Draw(t, "position")
		for _, n := range []Normalization{Letters, Alnum, Loose, Case, Trim} {
			same := []string{norm.NFD.String(s), norm.NFC.String(s), " \u200b" + s + "\ufeff\n"}
			if n.strictness() <= Loose.strictness() {
				same = append(same, string(runes[:i])+"\u2060"+string(runes[i:]))
			}
			for _, other := range same {
				if a, b := n.Apply(s), n.Apply(other); a != b {
					t.Fatalf("%v of %+q is %+q, but of %+q it is %+q", n, s, a, other, b)
				}
			}
		}
	})
}

// TestASCIIPath checks that the ASCII fast path agrees with the general one.
func TestASCIIPath(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := rapid.StringOf(rapid.RuneFrom(nil, unicode.ASCII_Hex_Digit, ascii)).Draw(t, "text")
		for _, n := range []Normalization{Letters, Alnum, Loose} {
			if fast, slow := n.Apply(s), n.Apply(s+"\u200b"); fast != slow {
				t.Fatalf("%v of %q: %q and %q", n, s, fast, slow)
			}
		}
	})
}

var ascii = &unicode.RangeTable{R16: []unicode.Range16{{Lo: 0, Hi: 0x7f, Stride: 1}}, LatinOffset: 1}

func FuzzNormalize(f *testing.F) {
	for _, s := range []string{"", "Straße", "İ", "\u0345", "e\u0301\u0327", "등대", "\xff", "Ꭰꭰ", "ﷺ"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		for n := range normalizationEnd {
			n.Apply(s) // must not panic on any input
			s = strings.ToValidUTF8(s, "")
			if !utf8.ValidString(n.Apply(s)) {
				t.Fatalf("%v of %+q is not valid UTF-8", n, s)
			}
			// The other forms drop spaces, which may turn a sign into a hyphen or join two runs of marks.
			if form := n.Apply(s); n.strictness() >= Trim.strictness() && n.Apply(form) != form {
				t.Fatalf("%v of %+q is %+q, and of that %+q", n, s, form, n.Apply(form))
			}
		}
	})
}
