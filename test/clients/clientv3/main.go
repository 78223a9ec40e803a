// Command clientv3 tells one story with etcd's own Go client, and ends with 1 and the reason where it goes wrong.
//
//	clientv3 STORY ENDPOINT,ENDPOINT,...
//
// A story may ask for something to happen to a member: it prints "kill 0" or "start 0", and goes on when a line comes back.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sort"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

type story func(ctx context.Context, t *teller) error

var stories = map[string]story{
	"mutex":          mutex,
	"session":        session,
	"election":       election,
	"stm":            transactions,
	"recipes":        recipes,
	"namespace":      namespaced,
	"mirror":         mirrored,
	"leasing":        leased,
	"ordering":       ordered,
	"naming":         named,
	"kubernetes":     optimistic,
	"watch":          watched,
	"busy-watch":     busyWatch,
	"large-events":   largeEvents,
	"many-watches":   manyWatches,
	"require-leader": requireLeader,
	"killed-members": killedMembers,
	"kept-lease":     keptLease,
	"users":          users,
}

// teller is what a story has: clients, a place for its keys, and somebody who kills members.
type teller struct {
	endpoints []string
	clients   []*clientv3.Client
	asking    sync.Mutex
	answers   *bufio.Reader
}

func (t *teller) clientTo(endpoints ...string) *clientv3.Client {
	return t.clientWith(clientv3.Config{Endpoints: endpoints})
}

// secured adds the certificates and the password that the variables name.
func secured(config clientv3.Config) clientv3.Config {
	if config.Username == "" {
		config.Username, config.Password = os.Getenv("STORY_USER"), os.Getenv("STORY_PASSWORD")
	}
	folder := os.Getenv("STORY_TLS")
	if folder == "" {
		return config
	}
	pair, pairErr := tls.LoadX509KeyPair(filepath.Join(folder, "tls.crt"), filepath.Join(folder, "tls.key"))
	ca, caErr := os.ReadFile(filepath.Join(folder, "ca.crt"))
	if err := first(pairErr, caErr); err != nil {
		panic(err)
	}
	config.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool()}
	config.TLS.RootCAs.AppendCertsFromPEM(ca)
	return config
}

func (t *teller) clientWith(config clientv3.Config) *clientv3.Client {
	config.DialTimeout = 10 * time.Second
	config.DialKeepAliveTime = 2 * time.Second
	config.DialKeepAliveTimeout = 6 * time.Second
	config.Logger = zap.NewNop()
	client, err := clientv3.New(secured(config))
	if err != nil {
		panic(err)
	}
	t.clients = append(t.clients, client)
	return client
}

func (t *teller) client() *clientv3.Client { return t.clientTo(t.endpoints...) }

// ask has something done to a member, and waits until it is.
func (t *teller) ask(what string, member int) error {
	t.asking.Lock()
	defer t.asking.Unlock()
	fmt.Printf("%s %d\n", what, member)
	_, err := t.answers.ReadString('\n')
	return err
}

func expect(what string, got, wanted any) error {
	if g, w := fmt.Sprint(got), fmt.Sprint(wanted); g != w {
		return fmt.Errorf("%s: %s, expected %s", what, g, w)
	}
	return nil
}

func expectError(what string, got, wanted error) error {
	if !errors.Is(got, wanted) {
		return fmt.Errorf("%s: %v, expected %v", what, got, wanted)
	}
	return nil
}

// first gives the first error, for checks one below the other.
func first(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// together runs n workers, and gives the first error when all have ended.
func together(n int, work func(at int) error) error {
	results := make(chan error, n)
	for at := range n {
		go func() { results <- work(at) }()
	}
	var failed error
	for range n {
		if err := <-results; err != nil && failed == nil {
			failed = err
		}
	}
	return failed
}

func main() {
	if len(os.Args) == 2 && os.Args[1] == "list" {
		names := make([]string, 0, len(stories))
		for name := range stories {
			names = append(names, name)
		}
		sort.Strings(names)
		fmt.Println(strings.Join(names, "\n"))
		return
	}
	if len(os.Args) != 3 || stories[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: clientv3 STORY ENDPOINT,...   (clientv3 list: the stories)")
		os.Exit(2)
	}
	t := &teller{endpoints: strings.Split(os.Args[2], ","), answers: bufio.NewReader(os.Stdin)}
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Second)
	err := stories[os.Args[1]](ctx, t)
	cancel()
	for _, client := range t.clients {
		client.Close()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
