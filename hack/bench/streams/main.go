// Load on watches and leases: how many events, or keep-alives, a cluster sends in a second, and how late the latest of a hundred come.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

type figures struct {
	PerSecond float64 `json:"perSecond"`
	P99       float64 `json:"p99"`
}

const key = "bench/watched"

func main() {
	endpoints := flag.String("endpoints", "", "where members listen, with commas between")
	what := flag.String("load", "watch", "watch or leases")
	count := flag.Int("count", 100, "watchers, or leases")
	streams := flag.Int("streams", 16, "over which they are spread")
	total := flag.Int("total", 1000, "puts, or keep-alives")
	within := flag.Duration("within", 2*time.Minute, "after which the run is given up")
	flag.Parse()
	ctx, cancel := context.WithTimeout(context.Background(), *within)
	defer cancel()
	clients := make([]*clientv3.Client, *streams)
	for i := range clients {
		client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ","), DialTimeout: 10 * time.Second})
		check(err)
		defer client.Close()
		clients[i] = client
	}
	var found figures
	if *what == "watch" {
		found = watch(ctx, clients, *count, *total)
	} else {
		found = leases(ctx, clients, *count, *total)
	}
	check(ctx.Err())
	check(json.NewEncoder(os.Stdout).Encode(found))
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func summary(latencies [][]time.Duration, took time.Duration) figures {
	var all []time.Duration
	for _, some := range latencies {
		all = append(all, some...)
	}
	slices.Sort(all)
	return figures{
		PerSecond: float64(len(all)) / took.Seconds(),
		P99:       float64(all[len(all)*99/100].Microseconds()) / 1000,
	}
}

// Every put goes to every watcher; its value says when it was sent.
func watch(ctx context.Context, clients []*clientv3.Client, count, total int) figures {
	latencies := make([][]time.Duration, count)
	var created, done sync.WaitGroup
	for n := range count {
		events := clients[n%len(clients)].Watch(ctx, key, clientv3.WithCreatedNotify())
		created.Add(1)
		done.Go(func() {
			first := true
			for response := range events {
				check(response.Err())
				if first {
					first = false
					created.Done()
				}
				for _, event := range response.Events {
					sent, err := strconv.ParseInt(string(event.Kv.Value), 10, 64)
					check(err)
					latencies[n] = append(latencies[n], time.Since(time.Unix(0, sent)))
				}
				if len(latencies[n]) >= total {
					return
				}
			}
		})
	}
	created.Wait()
	begin := time.Now()
	var puts sync.WaitGroup
	for n, client := range clients {
		puts.Go(func() {
			for i := n; i < total; i += len(clients) {
				_, err := client.Put(ctx, key, strconv.FormatInt(time.Now().UnixNano(), 10))
				check(err)
			}
		})
	}
	puts.Wait()
	done.Wait()
	return summary(latencies, time.Since(begin))
}

// Each stream keeps its leases alive one after the other, with some requests under way at a time, as clients with many leases do.
func leases(ctx context.Context, clients []*clientv3.Client, count, total int) figures {
	const underWay = 16
	ids := make([][]int64, len(clients))
	for n := range ids {
		ids[n] = make([]int64, count/len(clients))
	}
	atOnce(clients, ids, func(client *clientv3.Client, id *int64) error {
		lease, err := client.Grant(ctx, 600)
		if err == nil {
			*id = int64(lease.ID)
		}
		return err
	})
	latencies := make([][]time.Duration, len(clients))
	begin := time.Now()
	var done sync.WaitGroup
	for n, client := range clients {
		done.Go(func() {
			stream, err := pb.NewLeaseClient(client.ActiveConnection()).LeaseKeepAlive(ctx, grpc.WaitForReady(true))
			check(err)
			mine := total / len(clients)
			sent := make(chan time.Time, underWay)
			go func() {
				for i := range mine {
					sent <- time.Now()
					check(stream.Send(&pb.LeaseKeepAliveRequest{ID: ids[n][i%len(ids[n])]}))
				}
			}()
			for range mine {
				answer, err := stream.Recv()
				check(err)
				if answer.TTL <= 0 {
					check(fmt.Errorf("lease %d has ended", answer.ID))
				}
				latencies[n] = append(latencies[n], time.Since(<-sent))
			}
			check(stream.CloseSend())
		})
	}
	done.Wait()
	found := summary(latencies, time.Since(begin))
	atOnce(clients, ids, func(client *clientv3.Client, id *int64) error {
		_, err := client.Revoke(ctx, clientv3.LeaseID(*id))
		return err
	})
	return found
}

// For every lease of every client, some of each client's at a time.
func atOnce(clients []*clientv3.Client, ids [][]int64, act func(*clientv3.Client, *int64) error) {
	const workers = 16
	var done sync.WaitGroup
	for n, client := range clients {
		for worker := range workers {
			done.Go(func() {
				for i := worker; i < len(ids[n]); i += workers {
					check(act(client, &ids[n][i]))
				}
			})
		}
	}
	done.Wait()
}
