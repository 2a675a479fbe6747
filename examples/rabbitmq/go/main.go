// Sends five messages per second with amqp091-go, and consumes them.
package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

const queue = "orders-go"

func main() {
	for {
		connection, err := amqp.Dial(os.Getenv("RABBITMQ_uri"))
		if err == nil {
			err = work(connection)
			connection.Close()
		}
		fmt.Println("failed", err)
		time.Sleep(time.Second)
	}
}

// work sends and consumes until the first error.
func work(connection *amqp.Connection) error {
	channel, err := connection.Channel()
	if err != nil {
		return err
	}
	if err := channel.Confirm(false); err != nil {
		return err
	}
	if _, err := channel.QueueDeclare(queue, true, false, false, false, amqp.Table{amqp.QueueTypeArg: amqp.QueueTypeQuorum}); err != nil {
		return err
	}
	deliveries, err := channel.Consume(queue, "", false, false, false, false, nil)
	for tick := time.Tick(200 * time.Millisecond); err == nil; {
		select {
		case <-tick:
			err = send(channel, rand.Text())
		case delivery, open := <-deliveries:
			if !open {
				return errors.New("the consumer has ended")
			}
			fmt.Println("received", string(delivery.Body))
			err = delivery.Ack(false)
		}
	}
	return err
}

func send(channel *amqp.Channel, id string) error {
	message := amqp.Publishing{DeliveryMode: amqp.Persistent, Body: []byte(id)}
	confirmation, err := channel.PublishWithDeferredConfirm("", queue, false, false, message)
	if err != nil {
		return err
	}
	if !confirmation.Wait() {
		return errors.New("the message was not confirmed")
	}
	fmt.Println("acknowledged", id)
	return nil
}
