package media

import (
	"bytes"
	"context"
	"io"

	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/worker"
)

// smallDrawing is the most bytes of an SVG file that the node cleans itself. A large file can take seconds.
const smallDrawing = 128 << 10

var cleanDrawingTask = worker.Define("clean-drawing", cleanDrawing)

func cleanDrawing(_ context.Context, svg *[]byte, _ worker.Streams) (*[]byte, error) {
	var cleaned bytes.Buffer
	err := Upload{Picture: true}.copyFile(&cleaned, bytes.NewReader(*svg), mediafile.SVG)
	return new(cleaned.Bytes()), err
}

// receiveDrawing reads all of body, and returns the SVG file without its metadata. Other files are cleaned as a stream.
func (s *Service) receiveDrawing(ctx context.Context, body io.Reader) ([]byte, error) {
	svg, err := io.ReadAll(&drawingReader{ctx: ctx, r: io.LimitReader(body, mediafile.MaxSVG+1)})
	if err == nil {
		_, err = io.Copy(io.Discard, body) // a client may not read a rejection before it has sent everything
	}
	if err != nil {
		return nil, err
	}

	// A slow upload may have outlasted the deadline of ctx, so the worker gets its default timeout.
	options := worker.Options{Small: len(svg) <= smallDrawing}
	cleaned, err := cleanDrawingTask.Run(context.WithoutCancel(ctx), s.workers, &svg, options)
	if err != nil {
		return nil, err
	}
	return *cleaned, nil
}
