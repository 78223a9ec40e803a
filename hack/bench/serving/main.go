// Does one kind of work that applications ask of a server, over TLS with a client certificate. It fails if an answer is incomplete.
package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"path/filepath"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

const (
	prefixes      = 100
	keysPerPrefix = 1000
	updates       = 15000
	password      = "only for this benchmark"
)

var (
	ctx    = context.Background()
	config clientv3.Config
	works  = map[string]func(*clientv3.Client){
		"import": importKeys, "list": list, "pages": pages, "keys-only": keysOnly, "update": update, "old-watch": oldWatch,
		"large-values": largeValues, "connections": connections, "add-root": addRoot, "sign-ins": signIns,
	}
)

func main() {
	endpoint := flag.String("endpoint", "", "where the server listens")
	folder := flag.String("certificates", "", "a folder with ca.crt, tls.crt and tls.key")
	name := flag.String("work", "", "the kind of work")
	flag.Parse()
	work, exists := works[*name]
	if !exists {
		log.Fatalf("there is no work %q", *name)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(filepath.Join(*folder, "ca.crt"))))
	pair := must(tls.LoadX509KeyPair(filepath.Join(*folder, "tls.crt"), filepath.Join(*folder, "tls.key")))
	config = clientv3.Config{
		Endpoints:   []string{*endpoint},
		DialTimeout: time.Minute,
		TLS:         &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}},
	}
	client := must(clientv3.New(config))
	defer client.Close()
	work(client)
}

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}

func expect(what string, found, wanted int) {
	if found != wanted {
		log.Fatalf("%s: %d instead of %d", what, found, wanted)
	}
}

// Calls `call` with each number below `total`, from several callers at once.
func spread(total, callers int, call func(n int)) {
	var group sync.WaitGroup
	for caller := range callers {
		group.Go(func() {
			for n := caller; n < total; n += callers {
				call(n)
			}
		})
	}
	group.Wait()
}

func randomBytes(seed, length int) []byte {
	value := make([]byte, length)
	rand.New(rand.NewSource(int64(seed))).Read(value)
	return value
}

// Puts `count` keys in one transaction.
func putMany(client *clientv3.Client, seed, count, size int, keyOf func(n int) string) {
	values := randomBytes(seed, count*size)
	puts := make([]clientv3.Op, count)
	for n := range puts {
		puts[n] = clientv3.OpPut(keyOf(n), string(values[n*size:][:size]))
	}
	must(client.Txn(ctx).Then(puts...).Commit())
}

func prefixOf(n int) string { return fmt.Sprintf("/keys/%03d/", n%prefixes) }

// Each transaction writes to all prefixes, so the values of one prefix are far apart on the disk.
func importKeys(client *clientv3.Client) {
	spread(keysPerPrefix, 4, func(key int) {
		putMany(client, key, prefixes, 1024, func(n int) string { return fmt.Sprintf("%s%06d", prefixOf(n), key) })
	})
}

// The prefix changes each time, so a small cache of values would not help.
func list(client *clientv3.Client) {
	spread(400, 4, func(n int) {
		expect("keys of a prefix", len(must(client.Get(ctx, prefixOf(n*37), clientv3.WithPrefix())).Kvs), keysPerPrefix)
	})
}

// Lists as kube-apiserver does: all pages at one revision, which is no longer the newest.
func pages(client *clientv3.Client) {
	revision := must(client.Put(ctx, "/other", "")).Header.Revision - 1
	options := []clientv3.OpOption{clientv3.WithRange("/keys0"), clientv3.WithLimit(500), clientv3.WithRev(revision)}
	for from, left := "/keys/", prefixes*keysPerPrefix; left > 0; {
		page := must(client.Get(ctx, from, options...))
		expect("count of a page", int(page.Count), left)
		left -= len(page.Kvs)
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
}

func keysOnly(client *clientv3.Client) {
	for range 30 {
		all := must(client.Get(ctx, "/keys/", clientv3.WithPrefix(), clientv3.WithKeysOnly()))
		expect("keys", len(all.Kvs), prefixes*keysPerPrefix)
	}
}

func update(client *clientv3.Client) {
	spread(updates, 50, func(n int) {
		must(client.Put(ctx, fmt.Sprintf("/watched/%04d", n%1000), string(randomBytes(n, 2048))))
	})
}

// Needs `update` right before it.
func oldWatch(client *clientv3.Client) {
	first := must(client.Get(ctx, "/other")).Header.Revision - updates + 1
	spread(5, 5, func(int) {
		own := must(clientv3.New(config))
		defer own.Close()
		seen := 0
		for answer := range own.Watch(ctx, "/watched/", clientv3.WithPrefix(), clientv3.WithRev(first), clientv3.WithPrevKV()) {
			if seen += len(must(answer.Events, answer.Err())); seen >= updates {
				break
			}
		}
		expect("events", seen, updates)
	})
}

func largeValues(client *clientv3.Client) {
	spread(150, 4, func(n int) {
		key, value := fmt.Sprintf("/large/%03d", n), randomBytes(n, 1_000_000)
		must(client.Put(ctx, key, string(value)))
		if !bytes.Equal(must(client.Get(ctx, key)).Kvs[0].Value, value) {
			log.Fatalf("%s has another value than was put", key)
		}
	})
}

func connections(*clientv3.Client) {
	spread(1000, 4, func(int) {
		own := must(clientv3.New(config))
		defer own.Close()
		must(own.Get(ctx, "/other"))
	})
}

func addRoot(client *clientv3.Client) {
	must(client.UserAdd(ctx, "root", password))
	must(client.UserGrantRole(ctx, "root", "root"))
	must(client.AuthEnable(ctx))
}

func signIns(client *clientv3.Client) {
	auth := pb.NewAuthClient(client.ActiveConnection())
	spread(60, 20, func(int) {
		must(auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: "root", Password: password}, grpc.WaitForReady(true)))
	})
}
