//! The AMQP client of the RabbitMQ scenarios. It reports one event per line, and runs until its standard input closes.
//!
//! `AMQP_URI` names the server and the credentials.

use std::time::Duration;
use std::{env, io, process, thread};

use lapin::message::DeliveryResult;
use lapin::options::{
    BasicAckOptions, BasicConsumeOptions, BasicPublishOptions, BasicQosOptions,
    ConfirmSelectOptions,
};
use lapin::types::{AMQPValue, FieldTable};
use lapin::{BasicProperties, Channel, Confirmation, Connection, ConnectionProperties};
use tokio::time::{sleep, timeout};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const USAGE: &str = "usage: load-rabbitmq publish|consume [stream:]QUEUE...";
const STREAM_PREFIX: &str = "stream:";
const PUBLISH_INTERVAL: Duration = Duration::from_millis(100);
const RECONNECT_DELAY: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(15);
const PERSISTENT: u8 = 2;

fn main() -> Result<()> {
    let mut arguments = env::args().skip(1);
    let is_publisher = match arguments.next().as_deref() {
        Some("publish") => true,
        Some("consume") => false,
        _ => return Err(USAGE.into()),
    };
    let queues: Vec<String> = arguments.collect();
    if queues.is_empty() {
        return Err(USAGE.into());
    }
    thread::spawn(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        process::exit(0);
    });
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let mut number = 0;
        loop {
            let session = async {
                let (_connection, channel) = timeout(TIMEOUT, connect()).await??;
                if is_publisher {
                    publish(&channel, &queues, &mut number).await
                } else {
                    consume(&channel, &queues).await
                }
            };
            if let Err(error) = session.await {
                println!("error {error}");
            }
            sleep(RECONNECT_DELAY).await;
        }
    })
}

async fn connect() -> Result<(Connection, Channel)> {
    let uri = env::var("AMQP_URI")?;
    let connection = Connection::connect(&uri, ConnectionProperties::default()).await?;
    let channel = connection.create_channel().await?;
    channel
        .confirm_select(ConfirmSelectOptions::default())
        .await?;
    Ok((connection, channel))
}

/// Publishes to the queues in turn. A number is never reused, so a retry cannot hide a lost message.
async fn publish(channel: &Channel, queues: &[String], number: &mut usize) -> Result<()> {
    // Without `mandatory`, the server also confirms a message for a queue that does not exist.
    let options = BasicPublishOptions {
        mandatory: true,
        immediate: false,
    };
    loop {
        let queue = queues[*number % queues.len()].trim_start_matches(STREAM_PREFIX);
        *number += 1;
        let body = format!("{queue} {}-{number}", process::id());
        let properties = BasicProperties::default().with_delivery_mode(PERSISTENT);
        let sent = channel.basic_publish(
            "".into(),
            queue.into(),
            options,
            body.as_bytes(),
            properties,
        );
        match timeout(TIMEOUT, async { sent.await?.await }).await?? {
            Confirmation::Ack(None) => println!("confirmed {body}"),
            _ => println!("error message {body} was rejected or unroutable"),
        }
        sleep(PUBLISH_INTERVAL).await;
    }
}

async fn consume(channel: &Channel, queues: &[String]) -> Result<()> {
    channel.basic_qos(200, BasicQosOptions::default()).await?;
    let mut consumers = Vec::new();
    for queue in queues {
        let mut arguments = FieldTable::default();
        if queue.starts_with(STREAM_PREFIX) {
            arguments.insert(
                "x-stream-offset".into(),
                AMQPValue::LongString("first".into()),
            );
        }
        let name = queue.trim_start_matches(STREAM_PREFIX);
        let consumer = channel
            .basic_consume(
                name.into(),
                "".into(),
                BasicConsumeOptions::default(),
                arguments,
            )
            .await?;
        consumer.set_delegate(|delivery: DeliveryResult| async {
            if let Ok(Some(delivery)) = delivery {
                println!("received {}", String::from_utf8_lossy(&delivery.data));
                // A failed acknowledgement only causes a redelivery.
                let _ = delivery.ack(BasicAckOptions::default()).await;
            }
        });
        consumers.push(consumer);
    }
    while channel.status().connected() {
        sleep(RECONNECT_DELAY).await;
    }
    Err("the channel was closed".into())
}
