package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"go.etcd.io/etcd/client/v3/leasing"
	"go.etcd.io/etcd/client/v3/mirror"
	"go.etcd.io/etcd/client/v3/namespace"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"go.etcd.io/etcd/client/v3/ordering"
)

// namespaced: whoever works below a prefix sees nothing else, watches and leases included.
func namespaced(ctx context.Context, t *teller) error {
	whole, inner := t.client(), t.client()
	inner.KV = namespace.NewKV(inner.KV, "tenant/")
	inner.Watcher = namespace.NewWatcher(inner.Watcher, "tenant/")
	inner.Lease = namespace.NewLease(inner.Lease, "tenant/")
	start, err := whole.Put(ctx, "tenant", "outside")
	if err != nil {
		return err
	}
	lease, err := inner.Grant(ctx, 600)
	if err != nil {
		return err
	}
	events := inner.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(start.Header.Revision))
	if _, err := inner.Put(ctx, "a", "1", clientv3.WithLease(lease.ID)); err != nil {
		return err
	}
	if _, err := whole.Put(ctx, "tenant/b", "2"); err != nil {
		return err
	}
	var seen string
	for len(seen) < 2 {
		for _, event := range (<-events).Events {
			seen += string(event.Kv.Key)
		}
	}
	all, err := inner.Get(ctx, "", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	left, err := inner.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys())
	if err != nil {
		return err
	}
	if _, err := inner.Delete(ctx, "\x00", clientv3.WithFromKey()); err != nil {
		return err
	}
	after, err := whole.Get(ctx, "tenant", clientv3.WithPrefix())
	return first(
		err,
		expect("events", seen, "ab"),
		expect("keys inside", all.Count, 2),
		expect("keys of the lease", fmt.Sprintf("%s", left.Keys), "[a]"),
		expect("what is left outside", after.Count, 1),
	)
}

// mirrored: the base at one revision, then everything since, in order.
func mirrored(ctx context.Context, t *teller) error {
	client := t.client()
	const before, after = 1500, 50
	puts := func(from, to int) error {
		for at := from; at < to; at += 100 {
			ops := make([]clientv3.Op, 0, 100)
			for n := at; n < min(at+100, to); n++ {
				ops = append(ops, clientv3.OpPut(fmt.Sprintf("mirror/%05d", n), fmt.Sprint(n)))
			}
			if _, err := client.Txn(ctx).Then(ops...).Commit(); err != nil {
				return err
			}
		}
		return nil
	}
	if err := puts(0, before); err != nil {
		return err
	}
	copied := map[string]string{}
	syncer := mirror.NewSyncer(client, "mirror/", 0)
	base, errs := syncer.SyncBase(ctx)
	for part := range base {
		for _, kv := range part.Kvs {
			copied[string(kv.Key)] = string(kv.Value)
		}
	}
	if err := <-errs; err != nil {
		return err
	}
	if err := expect("keys of the base", len(copied), before); err != nil {
		return err
	}
	updates := syncer.SyncUpdates(ctx)
	if err := puts(before, before+after); err != nil {
		return err
	}
	if _, err := client.Delete(ctx, "mirror/00000"); err != nil {
		return err
	}
	for update := range updates {
		for _, event := range update.Events {
			if event.Type == clientv3.EventTypeDelete {
				return expect("keys of the mirror", len(copied), before+after)
			}
			copied[string(event.Kv.Key)] = string(event.Kv.Value)
		}
	}
	return errors.New("the updates ended")
}

// leased: reads come from a cache that others' writes revoke first, so nobody ever reads what is old.
func leased(ctx context.Context, t *teller) error {
	client := t.client()
	one, closeOne, err := leasing.NewKV(client, "leasing/")
	if err != nil {
		return err
	}
	defer closeOne()
	two, closeTwo, err := leasing.NewKV(t.client(), "leasing/")
	if err != nil {
		return err
	}
	defer closeTwo()
	for turn := range 10 {
		value := fmt.Sprint(turn)
		if _, err := two.Put(ctx, "leased", value); err != nil {
			return err
		}
		for _, kv := range []clientv3.KV{one, two, one} {
			got, err := kv.Get(ctx, "leased")
			if err != nil {
				return err
			}
			if err := expect("a cached read", string(got.Kvs[0].Value), value); err != nil {
				return err
			}
		}
	}
	swap, err := one.Txn(ctx).
		If(clientv3.Compare(clientv3.Value("leased"), "=", "9")).
		Then(clientv3.OpPut("leased", "swapped"), clientv3.OpGet("leased")).
		Commit()
	if err != nil {
		return err
	}
	got, err := two.Get(ctx, "leased")
	if err != nil {
		return err
	}
	if _, err := two.Delete(ctx, "leased"); err != nil {
		return err
	}
	gone, err := one.Get(ctx, "leased")
	return first(
		err,
		expect("the comparison", swap.Succeeded, true),
		expect("after a transaction", string(got.Kvs[0].Value), "swapped"),
		expect("what is left", len(gone.Kvs), 0),
	)
}

// ordered: reads of whichever member never go back in time.
func ordered(ctx context.Context, t *teller) error {
	writer, reader := t.client(), t.client()
	kv := ordering.NewKV(reader.KV, ordering.NewOrderViolationSwitchEndpointClosure(reader))
	last := int64(0)
	for turn := range 100 {
		if _, err := writer.Put(ctx, "ordered", fmt.Sprint(turn)); err != nil {
			return err
		}
		got, err := kv.Get(ctx, "ordered", clientv3.WithSerializable())
		if errors.Is(err, ordering.ErrNoGreaterRev) {
			// Asked too early, which it may say; old data it may not give.
			reader = t.client()
			kv = ordering.NewKV(reader.KV, ordering.NewOrderViolationSwitchEndpointClosure(reader))
			last = 0
			continue
		}
		if err != nil {
			return err
		}
		if got.Header.Revision < last {
			return fmt.Errorf("revision %d after %d", got.Header.Revision, last)
		}
		last = got.Header.Revision
	}
	return nil
}

// named: service discovery. An endpoint is there as long as its lease.
func named(ctx context.Context, t *teller) error {
	client := t.client()
	manager, err := endpoints.NewManager(client, "service")
	if err != nil {
		return err
	}
	updates, err := manager.NewWatchChannel(ctx)
	if err != nil {
		return err
	}
	lease, err := client.Grant(ctx, 600)
	if err != nil {
		return err
	}
	next := func(wanted endpoints.Operation, address string) error {
		select {
		case got := <-updates:
			return first(expect("updates", len(got), 1), expect("an update", got[0].Op, wanted), expect("its address", got[0].Endpoint.Addr, address))
		case <-ctx.Done():
			return fmt.Errorf("no update about %s", address)
		}
	}
	if err := first(
		manager.AddEndpoint(ctx, "service/one", endpoints.Endpoint{Addr: "one:1"}),
		next(endpoints.Add, "one:1"),
		manager.AddEndpoint(ctx, "service/two", endpoints.Endpoint{Addr: "two:2"}, clientv3.WithLease(lease.ID)),
		next(endpoints.Add, "two:2"),
	); err != nil {
		return err
	}
	if _, err := client.Revoke(ctx, lease.ID); err != nil {
		return err
	}
	if err := next(endpoints.Delete, ""); err != nil {
		return err
	}
	left, err := manager.List(ctx)
	// Any member answers, and one may be a moment behind: also behind the first endpoint.
	for err == nil && len(left) != 1 {
		left, err = manager.List(ctx)
	}
	return first(err, expect("endpoints", len(left), 1), expect("the one left", left["service/one"].Addr, "one:1"))
}

// optimistic: the calls that a kube-apiserver makes.
func optimistic(ctx context.Context, t *teller) error {
	client, err := kubernetes.New(secured(clientv3.Config{Endpoints: t.endpoints, DialTimeout: 10 * time.Second}))
	if err != nil {
		return err
	}
	defer client.Close()
	made, err := client.OptimisticPut(ctx, "registry/a", []byte("1"), 0, kubernetes.PutOptions{})
	if err != nil {
		return err
	}
	again, err := client.OptimisticPut(ctx, "registry/a", []byte("2"), 0, kubernetes.PutOptions{GetOnFailure: true})
	if err != nil {
		return err
	}
	changed, err := client.OptimisticPut(ctx, "registry/a", []byte("3"), made.Revision, kubernetes.PutOptions{})
	if err != nil {
		return err
	}
	if _, err := client.OptimisticPut(ctx, "registry/b", []byte("1"), 0, kubernetes.PutOptions{}); err != nil {
		return err
	}
	page, err := client.Kubernetes.List(ctx, "registry/", kubernetes.ListOptions{Limit: 1})
	if err != nil {
		return err
	}
	rest, err := client.Kubernetes.List(ctx, "registry/", kubernetes.ListOptions{Revision: page.Revision, Continue: "registry/a\x00"})
	if err != nil {
		return err
	}
	count, err := client.Kubernetes.Count(ctx, "registry/", kubernetes.CountOptions{})
	if err != nil {
		return err
	}
	stale, err := client.OptimisticDelete(ctx, "registry/a", made.Revision, kubernetes.DeleteOptions{GetOnFailure: true})
	if err != nil {
		return err
	}
	gone, err := client.OptimisticDelete(ctx, "registry/a", changed.Revision, kubernetes.DeleteOptions{})
	return first(
		err,
		expect("made", made.Succeeded, true),
		expect("made again", again.Succeeded, false),
		expect("what is there", string(again.KV.Value), "1"),
		expect("changed", changed.Succeeded, true),
		expect("of one page", fmt.Sprint(len(page.Kvs), page.Count), "1 2"),
		expect("the rest", string(rest.Kvs[0].Key), "registry/b"),
		expect("counted", count, 2),
		expect("deleted by an old revision", stale.Succeeded, false),
		expect("deleted", gone.Succeeded, true),
	)
}
