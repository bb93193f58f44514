package seal

import (
	"bytes"
	"encoding/hex"
	"io"
	"slices"
	"testing"
	"testing/iotest"
)

func TestFiles(t *testing.T) {
	f := NewFile(Key{1}, "picture")
	for _, size := range []int{0, 1, minFile - 1, minFile, chunkSize - 1, chunkSize, chunkSize + 1, 16 * chunkSize} {
		// The contents resemble padding.
		contents := bytes.Repeat([]byte{paddingMark, 0}, size)[:size]
		data, err := io.ReadAll(f.Encrypt(bytes.NewReader(contents), int64(size)))
		if err != nil || int64(len(data)) != FileSize(int64(size)) {
			t.Fatalf("%d bytes became %d, want %d: %v", size, len(data), FileSize(int64(size)), err)
		}
		if err := iotest.TestReader(f.Encrypt(bytes.NewReader(contents), int64(size)), data); err != nil {
			t.Errorf("%d bytes: %.200v", size, err)
		}
		if got, err := DecryptFile(f.Key, data); err != nil || !bytes.Equal(got, contents) {
			t.Errorf("%d bytes were decrypted to %d: %v", size, len(got), err)
		}
	}
}

func TestDamagedFiles(t *testing.T) {
	f := NewFile(Key{1}, "picture")
	contents := bytes.Repeat([]byte{paddingMark}, 3*chunkSize)
	data, _ := io.ReadAll(f.Encrypt(bytes.NewReader(contents), int64(len(contents))))
	other, _ := io.ReadAll(NewFile(Key{2}, "picture").Encrypt(bytes.NewReader(contents), int64(len(contents))))
	const n = encryptedChunkSize
	for name, damaged := range map[string][]byte{
		"empty":        nil,
		"truncated":    slices.Clone(data[:2*n]),
		"reordered":    slices.Concat(data[n:2*n], data[:n], data[2*n:]),
		"changed":      slices.Concat([]byte{^data[0]}, data[1:]),
		"another hunt": other,
	} {
		if _, err := DecryptFile(f.Key, damaged); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	if _, err := io.ReadAll(f.Encrypt(bytes.NewReader(contents), int64(len(contents))+1)); err == nil {
		t.Error("a file that is shorter than its size was encrypted")
	}
}

func TestSizesAreRough(t *testing.T) {
	sizes := map[int64]bool{}
	for n := range int64(1 << 20) {
		padded := paddedSize(n, minSection)
		if padded <= n || padded > n+max(n/8, minSection) {
			t.Fatalf("%d bytes are padded to %d", n, padded)
		}
		sizes[padded] = true
	}
	if len(sizes) != 72 {
		t.Errorf("texts of up to 1 MiB have %d sizes, want 72", len(sizes))
	}
}

// The expected key is from hash-wasm, which phones use.
func TestDeriveCode(t *testing.T) {
	got := DeriveCode("7kq4m9xdwt", []byte("0123456789abcdef"))
	if want := "caf45fc88a3a5c9a73ab7d230e998bc35206fda6c9dd6cc5e5e49c97713c88df"; hex.EncodeToString(got[:]) != want {
		t.Errorf("got %x, want %s", got, want)
	}
}

// FuzzOpener compares the opener with the evaluation of an arbitrary circuit, which may have cycles.
func FuzzOpener(f *testing.F) {
	f.Add([]byte{2, 1, 0, 3, 2, 2, 4, 3, 5, 5, 1, 0, 1, 4, 4, 6, 7, 1}, []byte{13, 1, 10})
	f.Fuzz(func(t *testing.T, circuit, inputs []byte) {
		const nodes = 8
		secret := Key{1}
		node := func(b byte) Node { return max(Node(b%nodes), 1) }
		p := &Pack{}
		for b := range slices.Chunk(circuit[:min(len(circuit)/3, 50)*3], 3) {
			l := Lock{Output: node(b[0]), First: node(b[1]), Second: Node(b[2] % nodes)}
			l.Wrap(secret, Key{byte(l.Output)})
			p.Locks = append(p.Locks, l)
		}
		o := NewOpener(p)
		var holds, hasCode [nodes]bool
		for _, b := range inputs {
			n := node(b)
			if b&nodes == 0 {
				o.AddKeys(map[Node]Key{n: n.Key(secret)})
				holds[n] = true
			} else {
				o.AddCode(Key{byte(n)})
				hasCode[n] = true
			}
		}
		for _, l := range slices.Repeat(p.Locks, nodes) {
			opensByCode := l.Second == 0 && hasCode[l.Output]
			if holds[l.First] && (holds[l.Second] || opensByCode) {
				holds[l.Output] = true
			}
		}
		for n := range Node(nodes) {
			if o.Has(n) != holds[n] {
				t.Errorf("Has(%d) = %t", n, o.Has(n))
			}
		}
	})
}
