package load

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"
)

const (
	dialTimeout = 5 * time.Second
	// responseTimeout exceeds a node's request deadline. The effective timeout is up to twice
	// this.
	responseTimeout = 15 * time.Second
	// idleTimeout is how long an idle connection is reused. Nodes close it after 60 s.
	idleTimeout = 50 * time.Second
	// unusedTimeout is the same for a connection without a first request, which nodes close after
	// 5 s.
	unusedTimeout = 4 * time.Second
	// maxResponse limits a response body, in bytes.
	maxResponse = 1 << 20
)

// conn is a minimal HTTP/1.1 client on one persistent connection. It supports only responses with
// a Content-Length, which nodes send for short bodies. It reconnects after an error, and is not
// safe for concurrent use.
type conn struct {
	addr  string
	dial  func(addr string) (net.Conn, error) // nil means TCP
	c     net.Conn
	r     *bufio.Reader
	until time.Time // the current deadline of c
	used  time.Time // when the last request was sent, or c was opened
	asked bool      // a request was sent

	cookie    string // the value of rest.NodeCookie to send, if any
	setCookie []byte // that header of the last response

	req, body, response []byte // reused buffers
}

var errChunked = errors.New("the response has no Content-Length")

// do sends a request and returns the status and the body, which is valid until the next call.
func (c *conn) do(req []byte) (status int, body []byte, err error) {
	c.setCookie = c.setCookie[:0]
	now := time.Now()
	if age := now.Sub(c.used); age > idleTimeout || (!c.asked && age > unusedTimeout) {
		c.close()
	}
	if err := c.connect(); err != nil {
		return 0, nil, err
	}
	c.used = now
	c.asked = true
	status, body, err = c.exchange(req)
	if err != nil {
		c.close()
	}
	return status, body, err
}

// connect opens the connection if necessary.
func (c *conn) connect() (err error) {
	if c.c != nil {
		return nil
	}
	dial := c.dial
	if dial == nil {
		dial = dialTCP
	}
	if c.c, err = dial(c.addr); err != nil {
		c.c = nil // avoid a typed nil
		return fmt.Errorf("dial: %w", unwrap(err))
	}
	c.r = bufio.NewReader(c.c)
	c.until = time.Time{}
	c.used = time.Now()
	c.asked = false
	return nil
}

func dialTCP(addr string) (net.Conn, error) { return net.DialTimeout("tcp", addr, dialTimeout) }

// exchange writes a request and reads its response.
func (c *conn) exchange(req []byte) (status int, body []byte, err error) {
	if now := time.Now(); c.until.Sub(now) < responseTimeout {
		// Extending the deadline only occasionally is cheaper than a timer per request.
		c.until = now.Add(2 * responseTimeout)
		if err := c.c.SetDeadline(c.until); err != nil {
			return 0, nil, err
		}
	}

	if _, err := c.c.Write(req); err != nil {
		return 0, nil, fmt.Errorf("send: %w", unwrap(err))
	}

	line, err := c.r.ReadSlice('\n')
	if err != nil {
		return 0, nil, fmt.Errorf("read: %w", unwrap(err))
	}
	if status, err = parseStatus(line); err != nil {
		return 0, nil, err
	}

	length := -1
	closing := false
	for {
		line, err := c.r.ReadSlice('\n')
		if err != nil {
			return 0, nil, fmt.Errorf("read: %w", unwrap(err))
		}
		name, value, ok := bytes.Cut(bytes.TrimRight(line, "\r\n"), []byte(":"))
		if !ok {
			break
		}
		value = bytes.TrimSpace(value)
		switch {
		case bytes.EqualFold(name, []byte("Content-Length")):
			if length, err = strconv.Atoi(string(value)); err != nil {
				return 0, nil, fmt.Errorf("Content-Length: %w", err)
			}
		case bytes.EqualFold(name, []byte("Set-Cookie")):
			c.setCookie = append(c.setCookie[:0], value...)
		case bytes.EqualFold(name, []byte("Connection")):
			closing = bytes.EqualFold(value, []byte("close"))
		}
	}
	if length < 0 || length > maxResponse {
		return 0, nil, errChunked
	}

	if cap(c.response) < length {
		c.response = make([]byte, length)
	}
	c.response = c.response[:length]
	_, err = io.ReadFull(c.r, c.response)
	if closing { // sent by proxies after many requests, and by nodes that shut down
		c.close()
	}
	return status, c.response, err
}

// parseStatus reads "HTTP/1.1 200 OK".
func parseStatus(line []byte) (int, error) {
	if len(line) < 12 || !bytes.HasPrefix(line, []byte("HTTP/1.1 ")) {
		return 0, errors.New("the response is not HTTP/1.1")
	}
	status, err := strconv.Atoi(string(line[9:12]))
	if err != nil {
		return 0, fmt.Errorf("status: %w", err)
	}
	return status, nil
}

func (c *conn) close() {
	if c.c != nil {
		c.c.Close()
		c.c = nil
	}
}

// unwrap drops addresses and ports from a network error, so that equal errors
// are counted together.
func unwrap(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err
	}
	return err
}
