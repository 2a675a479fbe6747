// Writes five keys per second with go-redis. The argument is standalone, sentinel or cluster.
package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func connect(topology string) redis.UniversalClient {
	options := &redis.UniversalOptions{
		Addrs:         []string{os.Getenv("REDIS_host") + ":" + os.Getenv("REDIS_port")},
		Username:      os.Getenv("REDIS_username"),
		Password:      os.Getenv("REDIS_password"),
		IsClusterMode: topology == "cluster",
	}
	if os.Getenv("REDIS_tls") == "true" {
		options.TLSConfig = &tls.Config{}
	}
	if topology == "sentinel" {
		options.MasterName, options.Addrs = os.Getenv("REDIS_masterName"), strings.Split(os.Getenv("REDIS_sentinels"), ",")
		options.SentinelUsername, options.SentinelPassword = options.Username, options.Password
	}
	return redis.NewUniversalClient(options)
}

func main() {
	client := connect(os.Args[1])
	for range time.Tick(200 * time.Millisecond) {
		key := "shop:" + rand.Text()
		if err := client.Set(context.Background(), key, "ordered", 0).Err(); err != nil {
			fmt.Println("failed", err)
		} else {
			fmt.Println("acknowledged", key)
		}
	}
}
