// Load is the client of benchmarks. It sends one request again and again on several connections, checks each
// response, and prints the figures as JSON. It has one thread and no warm-up, so it leaves the machine to the servers.
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"runtime"
	"slices"
	"syscall"
	"time"
)

var (
	port    = flag.Int("port", 0, "the server's port on 127.0.0.1")
	clients = flag.Int("clients", 1, "connections")
	depth   = flag.Int("depth", 1, "requests in flight on each connection")
	seconds = flag.Float64("seconds", 1, "duration")
	total   = flag.Int("requests", 0, "send exactly so many requests, whatever the duration")
	request = flag.String("request", "", "the request; a running number replaces each "+mark)
	streams = flag.Int("streams", 1, "so many numbers replace "+streamMark+" in turn, each at least once")
	end     = flag.String("end", "", "the text that ends a response")
	after   = flag.Int("after", 0, "bytes of a response that follow this text")
	start   = flag.String("start", "", "the text that begins a successful response")
	await   = flag.Bool("await", false, "once connected, print an empty line, and wait for the end of the input")
)

const mark, streamMark = "########", "@@@@@"

type connection struct {
	received []byte
	sentAt   []time.Time
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

var (
	messagesSent, requestsSent int
	output                     []byte
)

// fill writes the number over the first mark, and returns the text after it, or nil without a mark.
func fill(text []byte, mark string, number int) []byte {
	at := bytes.Index(text, []byte(mark))
	if at < 0 {
		return nil
	}
	for i := len(mark) - 1; i >= 0; i, number = i-1, number/10 {
		text[at+i] = byte('0' + number%10)
	}
	return text[at+len(mark):]
}

func (c *connection) send(socket, count int) {
	if *total > 0 {
		count = min(count, *total-requestsSent)
	}
	output = output[:0]
	for range count {
		output = append(output, *request...)
		fill(output[len(output)-len(*request):], streamMark, requestsSent%*streams)
		requestsSent++
		c.sentAt = append(c.sentAt, time.Now())
	}
	for rest := output; rest != nil; messagesSent++ {
		rest = fill(rest, mark, messagesSent)
	}
	for rest := output; len(rest) > 0; {
		rest = rest[must(syscall.Write(socket, rest)):]
	}
}

func main() {
	flag.Parse()
	runtime.LockOSThread()
	poll := must(syscall.EpollCreate1(0))
	connections := map[int]*connection{}
	began := time.Now()
	for range *clients {
		socket := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0))
		check(syscall.SetsockoptInt(socket, syscall.IPPROTO_TCP, syscall.TCP_NODELAY, 1))
		check(syscall.Connect(socket, &syscall.SockaddrInet4{Port: *port, Addr: [4]byte{127, 0, 0, 1}}))
		check(syscall.EpollCtl(poll, syscall.EPOLL_CTL_ADD, socket,
			&syscall.EpollEvent{Events: syscall.EPOLLIN, Fd: int32(socket)}))
		connections[socket] = &connection{}
	}
	if *await {
		fmt.Println()
		must(io.Copy(io.Discard, os.Stdin))
		began = time.Now()
	}
	for socket, c := range connections {
		c.send(socket, *depth)
	}
	events, input := make([]syscall.EpollEvent, *clients), make([]byte, 64<<10)
	first, last := []byte(*start), []byte(*end)
	latencies := make([]time.Duration, 0, 1<<20)
	for len(latencies) < requestsSent {
		ready, err := syscall.EpollWait(poll, events, 20_000)
		if err == syscall.EINTR {
			continue
		}
		if must(ready, err) == 0 {
			for _, c := range connections {
				log.Printf("received: %.300q", c.received)
			}
			log.Fatal("no complete response within 20 s")
		}
		for _, event := range events[:ready] {
			socket := int(event.Fd)
			c, length := connections[socket], must(syscall.Read(socket, input))
			if length == 0 {
				log.Fatal("the server has closed a connection")
			}
			rest, answered := append(c.received, input[:length]...), 0
			c.received = rest[:0]
			for at := bytes.Index(rest, last); at >= 0 && at+len(last)+*after <= len(rest); at = bytes.Index(rest, last) {
				if !bytes.HasPrefix(rest, first) {
					log.Fatalf("a request has failed: %.500q", rest)
				}
				latencies = append(latencies, time.Since(c.sentAt[answered]))
				rest = rest[at+len(last)+*after:]
				answered++
			}
			c.received, c.sentAt = append(c.received, rest...), slices.Delete(c.sentAt, 0, answered)
			if *total > 0 || time.Since(began).Seconds() < *seconds || requestsSent < *streams {
				c.send(socket, answered)
			}
		}
	}
	elapsed := time.Since(began).Seconds()
	slices.Sort(latencies)
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{
		"requests": len(latencies),
		"seconds":  elapsed,
		"p50":      latencies[len(latencies)/2].Microseconds(),
		"p99":      latencies[len(latencies)*99/100].Microseconds(),
	}))
}
