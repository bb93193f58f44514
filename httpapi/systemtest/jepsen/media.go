package jepsen

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// upload stores a photo of a team of the quiz. It uses the admin's token, because the upload of an organizer needs no
// clue and does not expire.
func (c *Client) upload(ctx context.Context, node int, team fsm.TeamID, photo []byte) error {
	content := io.NewSectionReader(bytes.NewReader(photo), 0, int64(len(photo)))
	params := rest.UploadMediaParams{Hunt: HuntID, Team: team}
	return onlyErr(client.Call(ctx, c.asAdmin(node), rest.UploadMedia, params, content))
}

// uploadsPerRun is the approximate number of uploads in a workload of any length. It keeps a run within the quotas.
const uploadsPerRun = 60

// RunMedia uploads photos until the workload ends, and downloads acknowledged ones in between.
func (w Workload) RunMedia(ctx context.Context, m *Client, log *Log) {
	ctx, cancel := context.WithTimeout(ctx, w.Duration())
	defer cancel()

	c := newWorker(w, nil, nil, log, mediaClient(w))
	var acknowledged []Op
	for c.wait(ctx, w.Duration()/uploadsPerRun) {
		kib := 1 + c.rng.IntN(40)
		if c.rng.IntN(10) == 0 {
			kib = 300 // more than one chunk of a transfer
		}
		photo := clustertest.Photo(c.rng, kib)

		// A late team must not be registered before its round, or the hunt would spread early.
		team := c.rng.IntN(w.Teams())
		if w.Late(team) && (log.Now()-c.begin < w.begins(team) || !c.join(m, team)) {
			team %= w.activeTeams() // the teams of the first round are never late
		}

		op := Op{Kind: Upload, Node: c.rng.IntN(m.Nodes()), Team: TeamID(team), Key: clustertest.MediaID(photo)}
		var err error
		c.call(op, func(ctx context.Context, op *Op) error {
			err = m.upload(ctx, op.Node, op.Team, photo)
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

// mediaClient returns the id of the worker that uploads photos. It is above the ids of the players and the editors.
func mediaClient(w Workload) int { return 2*w.Clients + w.Editors + 2 }

// download returns the call that downloads the photo op.Key as its team, and records the id of the content.
func download(m *Client) func(context.Context, *Op) error {
	return func(ctx context.Context, op *Op) error {
		var content bytes.Buffer
		err := m.asTeam(op.Node, HuntID, op.Team).DownloadMedia(ctx, HuntID, op.Key, &content)
		if err == nil {
			op.Answer = clustertest.MediaID(content.Bytes())
		}
		return err
	}
}

// AuditMedia downloads every upload that was acknowledged in ops, through the given nodes in turn.
func (w Workload) AuditMedia(ctx context.Context, m *Client, log *Log, nodes []int, ops []Op) {
	c := newWorker(w, nil, nil, log, mediaClient(w))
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
