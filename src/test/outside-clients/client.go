// The Go client writes at WRITE_URL and reads at READ_URL.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"slices"
	"strconv"

	ds "github.com/durable-streams/durable-streams/packages/client-go"
)

func main() {
	log.SetFlags(log.Lshortfile)
	follow(ds.LiveModeLongPoll)
	follow(ds.LiveModeSSE)
}

// follow appends one number, and has a producer add the others once the live reader has got the first.
func follow(live ds.LiveMode) {
	ctx, client, path := context.Background(), ds.NewClient(), "/v1/stream/go/"+string(live)
	writer, reader := client.Stream(os.Getenv("WRITE_URL")+path), client.Stream(os.Getenv("READ_URL")+path)
	check(writer.Create(ctx, ds.WithContentType("application/json")))
	_, err := writer.AppendJSON(ctx, 0)
	check(err)

	written, followed := []int{0}, []int{}
	for chunk, err := range reader.Chunks(ctx, ds.WithLive(live)) {
		check(err)
		for arrays := json.NewDecoder(bytes.NewReader(chunk.Data)); arrays.More(); {
			var numbers []int
			check(arrays.Decode(&numbers))
			followed = append(followed, numbers...)
		}
		if chunk.StreamClosed { // the client's live iterators do not end by themselves
			break
		}
		if len(followed) == 1 && len(written) == 1 {
			written = append(written, produce(ctx, client, writer.URL())...)
		}
	}
	if !slices.Equal(followed, written) {
		log.Fatalf("%s: read %v, but wrote %v", live, followed, written)
	}

	check(writer.Delete(ctx))
	if _, err := reader.Head(ctx); !errors.Is(err, ds.ErrStreamNotFound) {
		log.Fatalf("%s: the deleted stream gives %v", live, err)
	}
}

// produce writes small batches, several at a time, and closes the stream.
func produce(ctx context.Context, client *ds.Client, url string) (numbers []int) {
	config := ds.DefaultIdempotentProducerConfig()
	config.ContentType, config.MaxBatchBytes, config.OnError = "application/json", 20, check
	producer, err := client.IdempotentProducer(url, "counter", config)
	check(err)
	for number := 1; number <= 200; number++ {
		check(producer.Append(strconv.Itoa(number)))
		numbers = append(numbers, number)
	}
	_, err = producer.CloseStream(ctx, nil)
	check(err)
	return numbers
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}
