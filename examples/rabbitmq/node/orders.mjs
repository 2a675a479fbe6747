// Sends five messages per second with amqplib, and consumes them.
import { Buffer } from "node:buffer";
import { randomUUID } from "node:crypto";
import { env } from "node:process";
import { setTimeout } from "node:timers/promises";
import { connect } from "amqplib";

const queue = "orders-amqplib";
/** @type {import("amqplib").ConfirmChannel} */
let publisher;

/**
 * Runs on every new connection. If the server ends the channel or the consumer, closing the connection starts a recovery.
 * @param {import("amqplib").ChannelModel} model
 */
async function setup(model) {
  const reconnect = () => model.close().catch(console.error);
  const channel = await model.createConfirmChannel();
  channel.on("error", reconnect);
  await channel.assertQueue(queue, { arguments: { "x-queue-type": "quorum" } });
  await channel.consume(queue, (message) => {
    if (message === null) return reconnect();
    console.log("received", message.content.toString());
    return channel.ack(message);
  });
  publisher = channel;
}

/** @param {string} id */
function send(id) {
  return new Promise((resolve, reject) => {
    publisher.sendToQueue(queue, Buffer.from(id), { persistent: true }, (error) => (error ? reject(error) : resolve(id)));
  });
}

const connection = await connect(String(env.RABBITMQ_uri), { recovery: { setup } });
connection.on("error", console.error);
for (;;) {
  try {
    console.log("acknowledged", await send(randomUUID()));
  } catch (error) {
    console.log("failed", String(error));
  }
  await setTimeout(200);
}
