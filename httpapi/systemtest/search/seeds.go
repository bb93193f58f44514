//go:build linux

package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"image"
	"image/gif"
	"image/jpeg"
	"image/png"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"

	"cairn/cluster/hunt/hunttest/randomhunt"
)

// Seeds are ordinary files, most of them from other tests. None is expensive.

const (
	huntFile = "hunt.json"
	huntID   = "searched"
)

func seedOf(name string, data []byte) input {
	return input{Seed: name, Files: []txtar.File{{Name: name, Data: data}}}
}

// readSeeds returns the files that match patterns, which are relative to the repository. It unpacks archives.
func readSeeds(patterns ...string) (seeds []input) {
	for _, pattern := range patterns {
		names := must(filepath.Glob(pattern))
		if names == nil {
			check(fmt.Errorf("no file matches %s: run the search in the root of the repository", pattern))
		}

		for _, name := range names {
			data := must(os.ReadFile(name))
			seed := seedOf(filepath.Base(name), data)
			switch filepath.Ext(name) {
			case ".txtar":
				isSource := func(f txtar.File) bool { return !strings.HasPrefix(f.Name, "want ") }
				seed.Files = filter(txtar.Parse(data).Files, isSource)
			case ".zip":
				seed.Files = nil
				archive := must(zip.NewReader(bytes.NewReader(data), int64(len(data))))
				for _, f := range archive.File {
					seed.Files = append(seed.Files, txtar.File{Name: f.Name, Data: must(fs.ReadFile(archive, f.Name))})
				}
			}
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

func huntSeeds(m mutator, _ *node) (seeds []input) {
	for range 6 {
		hunt := m.hunts.Hunt(randomhunt.Object{"id": huntID})
		seeds = append(seeds, seedOf(huntFile, []byte(randomhunt.Encode(hunt))))
	}
	return seeds
}

func yamlSeeds(mutator, *node) []input {
	return readSeeds("testdata/hunts/*.yaml", "docs/examples/*/hunt.yaml")
}

func importSeeds(mutator, *node) []input {
	return readSeeds("testdata/imports/*.txtar", "httpapi/systemtest/search/testdata/xlsx.txtar")
}

func archiveSeeds(mutator, *node) []input { return readSeeds("testdata/compat/*/hunt.zip") }

func textSeeds(_ mutator, n *node) []input {
	token := n.newCreator()
	id := n.send(token, "POST /v1/hunts", []byte(plainHunt)).ID
	return []input{seedOf("texts.csv", n.send(token, "GET /v1/hunts/"+id+"/texts", nil).body)}
}

func mediaSeeds(mutator, *node) []input {
	seeds := readSeeds("testdata/recordings/place*", "docs/examples/museum/logo.svg")
	for _, side := range []int{16, 700} {
		picture := image.NewRGBA(image.Rect(0, 0, side, side))
		var asPNG, asJPEG, asGIF bytes.Buffer
		check(png.Encode(&asPNG, picture))
		check(jpeg.Encode(&asJPEG, picture, nil))
		check(gif.Encode(&asGIF, picture, &gif.Options{NumColors: 2}))

		page := seedOf("index.html", []byte(`<html><img src="a.png"/></html>`))
		page.Files = append(page.Files, txtar.File{Name: "a.png", Data: asPNG.Bytes()})
		seeds = append(seeds,
			seedOf("a.png", asPNG.Bytes()), seedOf("a.jpg", asJPEG.Bytes()), seedOf("a.gif", asGIF.Bytes()), page)
	}

	const onePixel = "RIFF\x1a\x00\x00\x00WEBP" +
		"VP8L\x0d\x00\x00\x00\x2f\x00\x00\x00\x10\x07\x10\x11\x11\x88\x88\xfe\x07\x00"
	return append(seeds, seedOf("a.webp", []byte(onePixel)))
}
