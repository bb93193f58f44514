package clustertest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"image"
	"image/png"
	"math/rand/v2"

	"cairn/fsm"
)

// Media is a cluster's interface for photos. Like Cluster, it calls one node, once.
type Media interface {
	Registrar
	// Upload stores a photo of a team.
	Upload(ctx context.Context, node int, team fsm.TeamID, photo []byte) error
	// Download returns a team's photo.
	Download(ctx context.Context, node int, team fsm.TeamID, id string) ([]byte, error)
}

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

// uploadsPerRun is about the number of uploads in a workload of any length, which stays within the quotas.
const uploadsPerRun = 60

// RunMedia uploads photos until the workload ends, and downloads acknowledged ones in between.
func (w Workload) RunMedia(ctx context.Context, m Media, log *Log) {
	ctx, cancel := context.WithTimeout(ctx, w.Duration())
	defer cancel()

	c := newClient(w, nil, nil, log, mediaClient(w))
	var acknowledged []Op
	for c.wait(ctx, w.Duration()/uploadsPerRun) {
		kib := 1 + c.rng.IntN(40)
		if c.rng.IntN(10) == 0 {
			kib = 300 // more than one chunk of a transfer
		}
		photo := Photo(c.rng, kib)

		// A late team must not be registered before its round, or the hunt would spread early.
		team := c.rng.IntN(w.Teams())
		if w.Late(team) && (log.Now()-c.begin < w.begins(team) || !c.join(m, team)) {
			team %= w.activeTeams() // those of the first round are not late
		}

		op := Op{Kind: Upload, Node: c.rng.IntN(m.Nodes()), Team: TeamID(team), Key: MediaID(photo)}
		var err error
		c.call(op, func(ctx context.Context, op *Op) error {
			err = m.Upload(ctx, op.Node, op.Team, photo)
			return err
		})
		if err == nil {
			acknowledged = append(acknowledged, op)
		}

		// Download one of the last eight uploads.
		if n := len(acknowledged); n > 0 {
			op = acknowledged[max(n-1-c.rng.IntN(8), 0)]
			c.call(Op{Kind: Download, Node: c.rng.IntN(m.Nodes()), Team: op.Team, Key: op.Key}, download(m))
		}
	}
}

// mediaClient returns the id of the client that uploads photos. It is above those of the players and editors.
func mediaClient(w Workload) int { return 2*w.Clients + w.Editors + 2 }

func download(m Media) func(context.Context, *Op) error {
	return func(ctx context.Context, op *Op) error {
		content, err := m.Download(ctx, op.Node, op.Team, op.Key)
		if err == nil {
			op.Answer = MediaID(content)
		}
		return err
	}
}

// AuditMedia downloads every upload that was acknowledged in ops, through the given nodes in turn.
func (w Workload) AuditMedia(ctx context.Context, m Media, log *Log, nodes []int, ops []Op) {
	c := newClient(w, nil, nil, log, mediaClient(w))
	for i, op := range ops {
		if op.Kind == Upload && op.Outcome == OK {
			c.callUntilOK(ctx, Op{Kind: FinalFile, Node: nodes[i%len(nodes)], Team: op.Team, Key: op.Key}, download(m))
		}
	}
}

// checkMedia requires that downloads have the uploaded content, and that the audit has read every
// acknowledged upload. A download that is NotFound is a finding of checkResponses.
func checkMedia(h *history) (findings []string) {
	audited := map[string]bool{}
	for _, op := range h.ops {
		if (op.Kind == Download || op.Kind == FinalFile) && op.Outcome == OK {
			audited[op.Key] = audited[op.Key] || op.Kind == FinalFile
			if op.Answer != op.Key {
				findings = append(findings, fmt.Sprintf("node %d returned other content for file %s", op.Node, op.Key))
			}
		}
	}

	for _, op := range h.ops {
		if op.Kind == Upload && op.Outcome == OK && !audited[op.Key] {
			findings = append(findings, fmt.Sprintf(
				"file %s of team %s was acknowledged at %v, but cannot be read at the end", op.Key, op.Team, op.Return,
			))
		}
	}
	return findings
}
