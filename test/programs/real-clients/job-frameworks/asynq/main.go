// Steady load on asynq: PORT. Prints the lock of a task that has used up its retries.
// With SET_UP=group or timeout, it prints the lock of one task whose work is still running.
package main

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"log"
	"math/rand"
	"os"
	"time"

	"github.com/hibiken/asynq"
)

func work(ctx context.Context, task *asynq.Task) error {
	if task.Type() == "slow" {
		<-ctx.Done()
	}
	if task.Type() == "slow" || task.Type() == "batch" {
		time.Sleep(time.Second)
		fmt.Printf("live asynq:{default}:unique:slow:%x\n", md5.Sum([]byte("{}")))
		time.Sleep(10 * time.Minute)
	}
	if task.Type() == "lost" {
		return asynq.SkipRetry
	}
	time.Sleep(time.Duration(rand.Intn(400)) * time.Millisecond)
	if rand.Intn(4) == 0 {
		return errors.New("try again")
	}
	return nil
}

func main() {
	redis := asynq.RedisClientOpt{Addr: "127.0.0.1:" + os.Args[1]}
	server := asynq.NewServer(redis, asynq.Config{
		Concurrency:              10,
		DelayedTaskCheckInterval: 200 * time.Millisecond,
		GroupGracePeriod:         time.Second,
		GroupAggregator: asynq.GroupAggregatorFunc(func(string, []*asynq.Task) *asynq.Task {
			return asynq.NewTask("batch", nil)
		}),
		LogLevel:       asynq.FatalLevel,
		RetryDelayFunc: func(int, error, *asynq.Task) time.Duration { return time.Second },
	})
	if err := server.Start(asynq.HandlerFunc(work)); err != nil {
		log.Fatal(err)
	}
	client, unique := asynq.NewClient(redis), asynq.Unique(time.Hour)
	setUps := map[string]asynq.Option{"group": asynq.Group("all"), "timeout": asynq.Timeout(time.Second)}
	if option, ok := setUps[os.Getenv("SET_UP")]; ok {
		if _, err := client.Enqueue(asynq.NewTask("slow", []byte("{}")), unique, option, asynq.MaxRetry(0)); err != nil {
			log.Fatal(err)
		}
		time.Sleep(10 * time.Minute)
	}
	if _, err := client.Enqueue(asynq.NewTask("lost", []byte("{}")), unique); err != nil {
		log.Fatal(err)
	}
	fmt.Printf("lost asynq:{default}:unique:lost:%x\n", md5.Sum([]byte("{}")))
	for range time.Tick(10 * time.Millisecond) {
		task := asynq.NewTask("account:sync", fmt.Appendf(nil, `{"account":%d}`, rand.Intn(100)))
		_, err := client.Enqueue(task, unique, asynq.ProcessIn(time.Duration(rand.Intn(2))*time.Second))
		if err != nil && !errors.Is(err, asynq.ErrDuplicateTask) {
			log.Fatal(err)
		}
	}
}
