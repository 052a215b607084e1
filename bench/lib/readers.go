// Readers is the client of benchmarks for replays, live events and large appends. It checks what it reads,
// and prints as JSON how many bytes or events it has got or sent.
package main

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

var (
	write   = flag.String("write", "", "the URL of a stream without its five digits, for writes")
	read    = flag.String("read", "", "the same for reads, which use several URLs in turn if commas separate them")
	streams = flag.Int("streams", 1, "streams")
	first   = flag.Int("first", 0, "the stream with which a replay begins")
	length  = flag.Int64("length", 0, "replay the streams in turn; each must have so many bytes")
	readers = flag.Int("readers", 0, "or else create the streams, each with one writer and so many live readers")
	blob    = flag.Int("blob", 0, "or else create the streams, each with one writer of so many random bytes")
	text    = flag.Bool("text", false, "these bytes are letters")
	seconds = flag.Float64("seconds", 1, "duration")
	await   = flag.Bool("await", false, "once connected, print an empty line, and wait for the end of the input")

	client = http.Client{Timeout: time.Minute,
		Transport: &http.Transport{MaxIdleConnsPerHost: 1000, DisableCompression: true}}
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

var reads int // only one goroutine at a time begins reads

func call(method string, stream int, query string, body []byte) *http.Response {
	prefix, contentType := *write, "text/plain"
	if method == "GET" {
		urls := strings.Split(*read, ",")
		prefix = urls[reads%len(urls)]
		reads++
	}
	if *blob > 0 {
		contentType = "application/octet-stream"
	}
	request, err := http.NewRequest(method, fmt.Sprintf("%s%05d%s", prefix, stream, query), bytes.NewReader(body))
	check(err)
	request.Header.Set("Content-Type", contentType)
	response, err := client.Do(request)
	check(err)
	if response.StatusCode >= 300 {
		log.Fatalf("%s %s: %s", method, request.URL, response.Status)
	}
	return response
}

func discard(response *http.Response) int64 {
	count, err := io.Copy(io.Discard, response.Body)
	check(err)
	check(response.Body.Close())
	return count
}

// A step returns the bytes or events that it has got or sent.
type step func(turn int) int64

func replay(turn int) (count int64) {
	for offset, atEnd := "-1", false; !atEnd; {
		page := call("GET", (*first+turn)%*streams, "?offset="+offset, nil)
		count += discard(page)
		offset, atEnd = page.Header.Get("Stream-Next-Offset"), page.Header.Get("Stream-Up-To-Date") != ""
	}
	if count != *length {
		log.Fatalf("a stream has %d bytes, not %d", count, *length)
	}
	return count
}

// chat returns a step that appends a message and waits until each reader has it.
func chat(stream int) step {
	discard(call("PUT", stream, "", nil))
	received := make(chan string, *readers)
	for range *readers {
		lines := bufio.NewScanner(call("GET", stream, "?offset=-1&live=sse", nil).Body)
		go func() {
			for lines.Scan() {
				if _, number, isData := bytes.Cut(lines.Bytes(), []byte("#")); isData {
					received <- string(number)
				}
			}
			log.Fatal("an event stream has ended: ", lines.Err())
		}()
	}
	return func(turn int) int64 {
		number := fmt.Sprintf("%099d", turn)
		discard(call("POST", stream, "", []byte("#"+number)))
		for range *readers {
			if got := <-received; got != number {
				log.Fatalf("a reader got %s, not %d", got, turn)
			}
		}
		return int64(*readers)
	}
}

// upload returns a step that appends random bytes.
func upload(stream int) step {
	discard(call("PUT", stream, "", nil))
	body := make([]byte, *blob)
	_, err := rand.Read(body)
	check(err)
	if *text {
		for i, random := range body {
			body[i] = 'a' + random%26
		}
	}
	return func(int) int64 {
		discard(call("POST", stream, "", body))
		return int64(len(body))
	}
}

func main() {
	flag.Parse()
	var steps []step
	for stream := range *streams {
		if *readers > 0 {
			steps = append(steps, chat(stream))
		} else if *blob > 0 {
			steps = append(steps, upload(stream))
		}
	}
	if steps == nil {
		steps = []step{replay}
	}
	if *await {
		fmt.Println()
		_, err := io.Copy(io.Discard, os.Stdin)
		check(err)
	}
	began, counts := time.Now(), make(chan int64)
	for _, next := range steps {
		go func() {
			var count int64
			for turn := 0; time.Since(began).Seconds() < *seconds; turn++ {
				count += next(turn)
			}
			counts <- count
		}()
	}
	var total int64
	for range steps {
		total += <-counts
	}
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{"count": total, "seconds": time.Since(began).Seconds()}))
}
