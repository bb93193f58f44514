package clustertest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"image"
	"image/png"
	"math/rand/v2"
)

// Photo returns a PNG picture of noise, of about the given size in KiB.
func Photo(rng *rand.Rand, kib int) []byte {
	picture := image.NewGray(image.Rect(0, 0, 1024, kib))
	for i := range picture.Pix {
		picture.Pix[i] = byte(rng.Uint32())
	}
	var out bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(&out, picture); err != nil {
		panic(err)
	}
	return out.Bytes()
}

// MediaID returns the id of a file.
func MediaID(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }
