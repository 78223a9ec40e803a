package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/experimental/recipes"
)

// mutex: several hold one lock in turn, and what they do under it is never disturbed.
func mutex(ctx context.Context, t *teller) error {
	const holders, turns = 6, 10
	err := together(holders, func(int) error {
		client := t.client()
		s, err := concurrency.NewSession(client, concurrency.WithTTL(20))
		if err != nil {
			return err
		}
		defer s.Close()
		m := concurrency.NewMutex(s, "mutex/lock")
		for range turns {
			if err := m.Lock(ctx); err != nil {
				return err
			}
			got, err := client.Get(ctx, "mutex/count")
			if err != nil {
				return err
			}
			count := 0
			if len(got.Kvs) > 0 {
				count, _ = strconv.Atoi(string(got.Kvs[0].Value))
			}
			put := clientv3.OpPut("mutex/count", strconv.Itoa(count+1))
			done, err := client.Txn(ctx).If(m.IsOwner()).Then(put).Commit()
			if err != nil {
				return err
			}
			if !done.Succeeded {
				return errors.New("the holder of the lock was not its owner")
			}
			if err := m.Unlock(ctx); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	client := t.client()
	got, err := client.Get(ctx, "mutex/count")
	if err != nil {
		return err
	}
	one, err := concurrency.NewSession(client)
	if err != nil {
		return err
	}
	two, err := concurrency.NewSession(client)
	if err != nil {
		return err
	}
	held, other := concurrency.NewMutex(one, "mutex/try"), concurrency.NewMutex(two, "mutex/try")
	return first(
		expect("the count", string(got.Kvs[0].Value), holders*turns),
		held.TryLock(ctx),
		expectError("a second TryLock", other.TryLock(ctx), concurrency.ErrLocked),
		held.Unlock(ctx),
		other.TryLock(ctx),
		other.Unlock(ctx),
	)
}

// session: a lock is free when its holder's session ends, by itself or by somebody else's hand, and no sooner.
func session(ctx context.Context, t *teller) error {
	client := t.client()
	gone, err := concurrency.NewSession(client, concurrency.WithTTL(3))
	if err != nil {
		return err
	}
	// It hears of the end of its lease when it next asks to keep it, which is after a third of its time.
	next, err := concurrency.NewSession(client, concurrency.WithTTL(6))
	if err != nil {
		return err
	}
	held := concurrency.NewMutex(gone, "session/lock")
	if err := held.Lock(ctx); err != nil {
		return err
	}
	gone.Orphan()
	since := time.Now()
	if err := concurrency.NewMutex(next, "session/lock").Lock(ctx); err != nil {
		return err
	}
	if waited := time.Since(since); waited < 1900*time.Millisecond || waited > 30*time.Second {
		return fmt.Errorf("a lease of 3 s was over after %s", waited)
	}
	if _, err := client.Revoke(ctx, next.Lease()); err != nil {
		return err
	}
	select {
	case <-next.Done():
	case <-ctx.Done():
		return errors.New("a session whose lease was revoked goes on")
	}
	got, err := client.Get(ctx, "session/", clientv3.WithPrefix())
	return first(err, expect("locks that are left", got.Count, 0))
}

// election: leaders follow each other in the order in which they stood, and an observer sees each.
func election(ctx context.Context, t *teller) error {
	client := t.client()
	var elections []*concurrency.Election
	for range 3 {
		s, err := concurrency.NewSession(client)
		if err != nil {
			return err
		}
		defer s.Close()
		elections = append(elections, concurrency.NewElection(s, "election"))
	}
	if _, err := elections[0].Leader(ctx); !errors.Is(err, concurrency.ErrElectionNoLeader) {
		return fmt.Errorf("a leader before the election: %v", err)
	}
	if err := elections[0].Campaign(ctx, "0"); err != nil {
		return err
	}
	seen := elections[2].Observe(ctx)
	observe := func(wanted string) error {
		select {
		case got := <-seen:
			return expect("the observed leader", string(got.Kvs[0].Value), wanted)
		case <-ctx.Done():
			return fmt.Errorf("leader %s was not observed", wanted)
		}
	}
	if err := observe("0"); err != nil {
		return err
	}
	won := make(chan error, 1)
	go func() { won <- elections[1].Campaign(ctx, "1") }()
	if err := first(elections[0].Proclaim(ctx, "still 0"), observe("still 0")); err != nil {
		return err
	}
	select {
	case err := <-won:
		return fmt.Errorf("two leaders at once (%v)", err)
	case <-time.After(300 * time.Millisecond):
	}
	if err := first(elections[0].Resign(ctx), <-won, observe("1")); err != nil {
		return err
	}
	leader, err := elections[2].Leader(ctx)
	return first(
		err,
		expect("the leader", string(leader.Kvs[0].Value), "1"),
		expectError("a proclamation by who resigned", elections[0].Proclaim(ctx, "x"), concurrency.ErrElectionNotLeader),
		elections[1].Resign(ctx),
	)
}

// transactions: money moves between accounts at every level of isolation, and none is made or lost.
func transactions(ctx context.Context, t *teller) error {
	const accounts, each = 5, 100
	client := t.client()
	name := func(at int) string { return fmt.Sprintf("stm/%d", at) }
	for at := range accounts {
		if _, err := client.Put(ctx, name(at), strconv.Itoa(each)); err != nil {
			return err
		}
	}
	for _, level := range []concurrency.Isolation{concurrency.SerializableSnapshot, concurrency.Serializable} {
		err := together(6, func(worker int) error {
			// Further reads are at the revision of the first, which another member may not have yet.
			client := t.clientTo(t.endpoints[worker%len(t.endpoints)])
			for turn := range 15 {
				from, to := name((worker+turn)%accounts), name((worker*2+turn*3+1)%accounts)
				if from == to {
					continue
				}
				move := func(stm concurrency.STM) error {
					a, _ := strconv.Atoi(stm.Get(from))
					b, _ := strconv.Atoi(stm.Get(to))
					stm.Put(from, strconv.Itoa(a-turn))
					stm.Put(to, strconv.Itoa(b+turn))
					return nil
				}
				if _, err := concurrency.NewSTM(client, move, concurrency.WithIsolation(level), concurrency.WithAbortContext(ctx)); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	got, err := client.Get(ctx, "stm/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	sum := 0
	for _, kv := range got.Kvs {
		value, _ := strconv.Atoi(string(kv.Value))
		sum += value
	}
	return expect("all accounts together", sum, accounts*each)
}

// recipes: a queue, one with priorities, a barrier, a double barrier and a lock for readers and writers.
func recipes(ctx context.Context, t *teller) error {
	client := t.client()
	queue := recipe.NewQueue(client, "recipe/queue")
	ranked := recipe.NewPriorityQueue(client, "recipe/ranked")
	for _, value := range []string{"a", "b", "c"} {
		if err := first(queue.Enqueue(value), ranked.Enqueue(value, uint16(10-value[0]+'a'))); err != nil {
			return err
		}
	}
	var order strings.Builder
	for range 3 {
		value, err := queue.Dequeue()
		if err != nil {
			return err
		}
		order.WriteString(value)
	}
	for range 3 {
		value, err := ranked.Dequeue()
		if err != nil {
			return err
		}
		order.WriteString(value)
	}
	if err := expect("what came out of the queues", order.String(), "abccba"); err != nil {
		return err
	}

	barrier := recipe.NewBarrier(client, "recipe/barrier")
	if err := barrier.Hold(); err != nil {
		return err
	}
	passed := make(chan error, 1)
	go func() { passed <- recipe.NewBarrier(t.client(), "recipe/barrier").Wait() }()
	select {
	case err := <-passed:
		return fmt.Errorf("a barrier that is held let somebody pass (%v)", err)
	case <-time.After(300 * time.Millisecond):
	}
	if err := first(barrier.Release(), <-passed); err != nil {
		return err
	}

	inside := make(chan int, 4)
	err := together(4, func(at int) error {
		s, err := concurrency.NewSession(client)
		if err != nil {
			return err
		}
		defer s.Close()
		double := recipe.NewDoubleBarrier(s, "recipe/double", 4)
		if err := double.Enter(); err != nil {
			return err
		}
		inside <- at
		return double.Leave()
	})
	if err != nil {
		return err
	}
	if err := expect("who entered together", len(inside), 4); err != nil {
		return err
	}

	reader, err := concurrency.NewSession(client)
	if err != nil {
		return err
	}
	writer, err := concurrency.NewSession(client)
	if err != nil {
		return err
	}
	shared, alone := recipe.NewRWMutex(reader, "recipe/rw"), recipe.NewRWMutex(writer, "recipe/rw")
	if err := shared.RLock(); err != nil {
		return err
	}
	locked := make(chan error, 1)
	go func() { locked <- alone.Lock() }()
	select {
	case err := <-locked:
		return fmt.Errorf("a writer beside a reader (%v)", err)
	case <-time.After(300 * time.Millisecond):
	}
	return first(shared.RUnlock(), <-locked, alone.Unlock())
}
