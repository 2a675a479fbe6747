// Sends five messages per second with rocketmq-client-go, and consumes them.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
)

const name = "shop-go"

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func receive(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	for _, message := range messages {
		fmt.Println("received", string(message.Body))
	}
	return consumer.ConsumeSuccess, nil
}

func main() {
	servers := strings.Split(os.Getenv("ROCKETMQ_nameServerUrls"), ";")
	keys := primitive.Credentials{AccessKey: os.Getenv("ROCKETMQ_username"), SecretKey: os.Getenv("ROCKETMQ_password")}
	tls := os.Getenv("ROCKETMQ_tls") == "true"
	sender, err := rocketmq.NewProducer(producer.WithNameServer(servers), producer.WithCredentials(keys), producer.WithTls(tls))
	check(err)
	receiver, err := rocketmq.NewPushConsumer(
		consumer.WithNameServer(servers), consumer.WithCredentials(keys), consumer.WithTls(tls), consumer.WithGroupName(name))
	check(err)
	check(receiver.Subscribe(name, consumer.MessageSelector{}, receive))
	check(receiver.Start())
	check(sender.Start())
	for range time.Tick(200 * time.Millisecond) {
		id := rand.Text()
		result, err := sender.SendSync(context.Background(), primitive.NewMessage(name, []byte(id)))
		switch {
		case err != nil:
			fmt.Println("failed", err)
		case result.Status != primitive.SendOK:
			fmt.Println("failed", result)
		default:
			fmt.Println("acknowledged", id)
		}
	}
}
