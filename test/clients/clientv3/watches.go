package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/v3"
)

// watched: each option of a watch.
func watched(ctx context.Context, t *teller) error {
	client := t.client()
	start, err := client.Put(ctx, "watched/a", "1")
	if err != nil {
		return err
	}
	steps := []clientv3.Op{clientv3.OpPut("watched/a", "2"), clientv3.OpDelete("watched/a"), clientv3.OpPut("watched/b", "1")}
	for _, step := range steps {
		if _, err := client.Do(ctx, step); err != nil {
			return err
		}
	}
	from := clientv3.WithRev(start.Header.Revision)
	options := map[string][]clientv3.OpOption{
		"PUT a=1,PUT a=2,DELETE a=,PUT b=1":       {clientv3.WithPrefix()},
		"PUT a=1,PUT a=2(1),DELETE a=(2),PUT b=1": {clientv3.WithPrefix(), clientv3.WithPrevKV()},
		"DELETE a=":               {clientv3.WithPrefix(), clientv3.WithFilterPut()},
		"PUT a=1,PUT a=2,PUT b=1": {clientv3.WithPrefix(), clientv3.WithFilterDelete()},
		"PUT b=1":                 {clientv3.WithRange("watched/c")},
	}
	for wanted, more := range options {
		key := "watched/"
		if wanted == "PUT b=1" {
			key = "watched/b"
		}
		watching, stop := context.WithCancel(ctx)
		var seen []string
		for answer := range client.Watch(watching, key, append(more, from)...) {
			if err := answer.Err(); err != nil {
				return fmt.Errorf("%s: %w", wanted, err)
			}
			for _, event := range answer.Events {
				text := fmt.Sprintf("%s %s=%s", event.Type, strings.TrimPrefix(string(event.Kv.Key), "watched/"), event.Kv.Value)
				if event.PrevKv != nil {
					text += fmt.Sprintf("(%s)", event.PrevKv.Value)
				}
				seen = append(seen, text)
			}
			if len(seen) == strings.Count(wanted, ",")+1 {
				break
			}
		}
		stop()
		if err := expect("events", strings.Join(seen, ","), wanted); err != nil {
			return err
		}
	}

	created := <-client.Watch(ctx, "watched/new", clientv3.WithCreatedNotify())
	if err := expect("told that it was created", created.Created, true); err != nil {
		return err
	}

	asked := client.Watch(ctx, "watched/none", clientv3.WithCreatedNotify())
	<-asked
	if err := client.RequestProgress(ctx); err != nil {
		return err
	}
	progress := <-asked
	if err := first(expect("progress", progress.IsProgressNotify(), true)); err != nil {
		return err
	}

	last, err := client.Put(ctx, "watched/a", "3")
	if err != nil {
		return err
	}
	if _, err := client.Compact(ctx, last.Header.Revision); err != nil {
		return err
	}
	// The watch may reach any member. A linearizable read waits until that member has applied the compaction.
	for _, endpoint := range t.endpoints {
		if _, err := t.clientTo(endpoint).Get(ctx, "watched/a"); err != nil {
			return err
		}
	}
	old := <-client.Watch(ctx, "watched/a", from)
	future := client.Watch(ctx, "watched/a", clientv3.WithRev(last.Header.Revision+2))
	for _, value := range []string{"4", "5"} {
		if _, err := client.Put(ctx, "watched/a", value); err != nil {
			return err
		}
	}
	return first(
		expectError("a watch of what was compacted", old.Err(), rpctypes.ErrCompacted),
		expect("the compacted revision", old.CompactRevision, last.Header.Revision),
		expect("from a future revision on", string((<-future).Events[0].Kv.Value), "5"),
	)
}

// busyWatch: eight clients write at once, and a watch has every revision once, and in order.
func busyWatch(ctx context.Context, t *teller) error {
	const writers, each = 8, 25
	events := t.client().Watch(ctx, "busy/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-events
	var clients []*clientv3.Client
	for range writers {
		clients = append(clients, t.client())
	}
	written := make([]int64, writers*each)
	if err := together(writers, func(writer int) error {
		for at := writer * each; at < (writer+1)*each; at++ {
			done, err := clients[writer].Put(ctx, fmt.Sprintf("busy/%d", at), "1")
			if err != nil {
				return err
			}
			written[at] = done.Header.Revision
		}
		return nil
	}); err != nil {
		return err
	}
	var seen []int64
	for answer := range events {
		for _, event := range answer.Events {
			seen = append(seen, event.Kv.ModRevision)
		}
		if len(seen) >= len(written) {
			break
		}
	}
	slices.Sort(written)
	return expect("revisions", seen, written)
}

// largeEvents: more at one revision than one message takes comes in fragments, and is put together again.
func largeEvents(ctx context.Context, t *teller) error {
	client := t.client()
	value := strings.Repeat("x", 1<<20)
	start, err := client.Put(ctx, "large/0", value)
	if err != nil {
		return err
	}
	for at := 1; at < 12; at++ {
		if _, err := client.Put(ctx, fmt.Sprintf("large/%d", at), value); err != nil {
			return err
		}
	}
	if _, err := client.Delete(ctx, "large/", clientv3.WithPrefix()); err != nil {
		return err
	}
	// The deletion of all, with what was there before: 12 MiB of one revision.
	events := client.Watch(ctx, "large/", clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithFragment(), clientv3.WithRev(start.Header.Revision+12))
	answer := <-events
	size := 0
	for _, event := range answer.Events {
		size += len(event.PrevKv.Value)
	}
	return first(answer.Err(), expect("events of one revision", len(answer.Events), 12), expect("their size", size, 12<<20))
}

// manyWatches: a thousand on one stream, of which each sees its own key, and half are cancelled.
func manyWatches(ctx context.Context, t *teller) error {
	const count = 1000
	client := t.client()
	var right atomic.Int64
	ready := make(chan struct{}, count)
	failed := make(chan error, 1)
	go func() {
		failed <- together(count, func(at int) error {
			watching, stop := context.WithCancel(ctx)
			defer stop()
			events := client.Watch(watching, fmt.Sprintf("many/%d", at), clientv3.WithCreatedNotify())
			<-events
			if at%2 == 1 {
				stop()
				ready <- struct{}{}
				for range events {
				}
				return nil
			}
			ready <- struct{}{}
			answer := <-events
			if len(answer.Events) == 1 && string(answer.Events[0].Kv.Value) == fmt.Sprint(at) {
				right.Add(1)
			}
			return answer.Err()
		})
	}()
	for range count {
		select {
		case <-ready:
		case <-ctx.Done():
			return errors.New("not all watches were created")
		}
	}
	for at := range count {
		if _, err := client.Put(ctx, fmt.Sprintf("many/%d", at), fmt.Sprint(at)); err != nil {
			return err
		}
	}
	return first(<-failed, expect("watches that saw their key", right.Load(), count/2))
}

// requireLeader: who asks for it is told when the leader is gone; who does not waits, and misses nothing.
func requireLeader(ctx context.Context, t *teller) error {
	client := t.clientTo(t.endpoints[0])
	strict := client.Watch(clientv3.WithRequireLeader(ctx), "leader", clientv3.WithCreatedNotify())
	patient := client.Watch(ctx, "leader", clientv3.WithCreatedNotify())
	<-strict
	<-patient
	if err := first(t.ask("kill", 1), t.ask("kill", 2)); err != nil {
		return err
	}
	answer, open := <-strict
	if !open {
		return errors.New("the watch ended without a reason")
	}
	if err := expectError("without a leader", answer.Err(), rpctypes.ErrNoLeader); err != nil {
		return err
	}
	if err := first(t.ask("start", 1), t.ask("start", 2)); err != nil {
		return err
	}
	if _, err := client.Put(ctx, "leader", "again"); err != nil {
		return err
	}
	event := <-patient
	return first(event.Err(), expect("events", len(event.Events), 1))
}

// killedMembers: every member dies once while somebody writes. A watcher has each revision once, and in order.
func killedMembers(ctx context.Context, t *teller) error {
	client, writer := t.client(), t.client()
	start, err := writer.Put(ctx, "killed/first", "0")
	if err != nil {
		return err
	}
	watching, stop := context.WithCancel(ctx)
	events := client.Watch(watching, "killed/", clientv3.WithPrefix(), clientv3.WithRev(start.Header.Revision))
	writing, enough := context.WithCancel(ctx)
	written := make(chan int64, 1)
	go func() {
		last := int64(0)
		for at := 0; writing.Err() == nil; at++ {
			attempt, cancel := context.WithTimeout(ctx, 2*time.Second)
			// A put that had no answer may have been done or not: the history tells.
			if done, err := writer.Put(attempt, fmt.Sprintf("killed/%d", at%50), fmt.Sprint(at)); err == nil {
				last = done.Header.Revision
			}
			cancel()
			time.Sleep(5 * time.Millisecond)
		}
		written <- last
	}()
	for member := range t.endpoints {
		if err := first(t.ask("kill", member), t.ask("start", member)); err != nil {
			return err
		}
	}
	enough()
	<-written
	var end *clientv3.PutResponse
	for end == nil {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		end, err = writer.Put(attempt, "killed/last", "")
		cancel()
		if ctx.Err() != nil {
			return err
		}
	}
	seen := []int64{}
	for answer := range events {
		if err := answer.Err(); err != nil {
			return err
		}
		for _, event := range answer.Events {
			seen = append(seen, event.Kv.ModRevision)
		}
		if seen[len(seen)-1] >= end.Header.Revision {
			break
		}
	}
	stop()
	// What was written is in the history, which a watch from the beginning reads anew.
	again, cancel := context.WithCancel(ctx)
	defer cancel()
	at := 0
	for answer := range t.client().Watch(again, "killed/", clientv3.WithPrefix(), clientv3.WithRev(start.Header.Revision)) {
		for _, event := range answer.Events {
			if at >= len(seen) || seen[at] != event.Kv.ModRevision {
				return fmt.Errorf("event %d is of revision %d in the history, and the watcher had %v", at, event.Kv.ModRevision, seen[max(0, at-2):min(len(seen), at+3)])
			}
			at++
		}
		if at == len(seen) {
			return nil
		}
	}
	return errors.New("the history ended early")
}

// keptLease: kept alive through the death of every member, and over when nobody keeps it any more.
func keptLease(ctx context.Context, t *teller) error {
	client := t.client()
	lease, err := client.Grant(ctx, 10)
	if err != nil {
		return err
	}
	if _, err := client.Put(ctx, "kept", "1", clientv3.WithLease(lease.ID)); err != nil {
		return err
	}
	keeping, stop := context.WithCancel(ctx)
	alive, err := client.KeepAlive(keeping, lease.ID)
	if err != nil {
		return err
	}
	over := make(chan struct{})
	go func() {
		for range alive {
		}
		close(over)
	}()
	for member := range t.endpoints {
		if err := first(t.ask("kill", member), t.ask("start", member)); err != nil {
			return err
		}
	}
	select {
	case <-over:
		return errors.New("the lease ended while it was kept alive")
	case <-time.After(time.Second):
	}
	left, err := client.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys())
	if err != nil {
		return err
	}
	if err := first(expect("granted", left.GrantedTTL, 10), expect("keys", len(left.Keys), 1)); err != nil {
		return err
	}
	events := client.Watch(ctx, "kept", clientv3.WithRev(left.Revision+1))
	stop()
	since := time.Now()
	if event := <-events; event.Err() != nil || event.Events[0].Type != clientv3.EventTypeDelete {
		return fmt.Errorf("not the end of the key: %v", event)
	}
	// The last keep-alive was a third of the time ago at most, and a moment for the way.
	if lasted := time.Since(since); lasted < 6*time.Second || lasted > 30*time.Second {
		return fmt.Errorf("a lease of 10 s was over after %s", lasted)
	}
	return nil
}

// users: a client with a password works with every member, also when it gets a new token, and only within its rights.
func users(ctx context.Context, t *teller) error {
	root := t.client()
	if _, err := root.UserAdd(ctx, "root", "boss"); err != nil {
		return err
	}
	if _, err := root.UserGrantRole(ctx, "root", "root"); err != nil {
		return err
	}
	if _, err := root.RoleAdd(ctx, "app"); err != nil {
		return err
	}
	if _, err := root.RoleGrantPermission(ctx, "app", "app/", clientv3.GetPrefixRangeEnd("app/"), clientv3.PermissionType(clientv3.PermReadWrite)); err != nil {
		return err
	}
	if _, err := root.UserAdd(ctx, "app", "secret"); err != nil {
		return err
	}
	if _, err := root.UserGrantRole(ctx, "app", "app"); err != nil {
		return err
	}
	if _, err := root.AuthEnable(ctx); err != nil {
		return err
	}
	boss := t.clientWith(clientv3.Config{Endpoints: t.endpoints, Username: "root", Password: "boss"})
	err := func() error {
		app := t.clientWith(clientv3.Config{Endpoints: t.endpoints, Username: "app", Password: "secret"})
		for at := range 30 {
			if _, err := app.Put(ctx, fmt.Sprintf("app/%d", at), "1"); err != nil {
				return err
			}
		}
		_, outside := app.Put(ctx, "else", "1")
		_, nobody := root.Get(ctx, "app/1")
		events := app.Watch(ctx, "app/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		<-events
		// A change of the rights makes old tokens' entries void, and clients ask for a new one by themselves.
		if _, err := boss.RoleGrantPermission(ctx, "app", "more", "", clientv3.PermissionType(clientv3.PermReadWrite)); err != nil {
			return err
		}
		if _, err := app.Put(ctx, "more", "1"); err != nil {
			return err
		}
		if _, err := app.Put(ctx, "app/watched", "1"); err != nil {
			return err
		}
		return first(
			expectError("outside of its rights", outside, rpctypes.ErrPermissionDenied),
			expectError("without a name", nobody, rpctypes.ErrUserEmpty),
			expect("events", len((<-events).Events), 1),
		)
	}()
	_, off := boss.AuthDisable(ctx)
	return first(err, off)
}
