// The clients of the remoting protocol, which know the brokers.
package midships.load;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;

/** Clients that ask name servers, or a proxy in their place. */
final class RemotingClients implements Clients {
    // Consumers that ask again at once ask for every single message, and take most of what a small machine can do.
    private static final long PULL_MILLISECONDS = 200;

    private final Options options;
    private final String topic;
    private final TransactionMQProducer producer;
    private final Detours detours = new Detours();

    RemotingClients(Options options, String topic) throws Exception {
        this.options = options;
        this.topic = topic;
        producer = new TransactionMQProducer("load-producer", Credentials.hook(options));
        configure(producer, "producer");
        producer.setTransactionListener(detours);
        producer.start();
    }

    private void configure(ClientConfig client, String instance) {
        client.setNamesrvAddr(options.text(options.text("proxies", "").isEmpty() ? "name-servers" : "proxies"));
        client.setInstanceName(instance);
        int refresh = options.number("route-refresh", 0);
        if (refresh > 0) {
            client.setPollNameServerInterval((int) TimeUnit.SECONDS.toMillis(refresh));
        }
    }

    @Override
    public void consume(String group, Consumer<byte[]> receiver) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group, Credentials.hook(options));
        configure(consumer, group);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.setConsumeThreadMin(2);
        consumer.setConsumeThreadMax(2);
        // A batch is given back as a whole.
        consumer.setConsumeMessageBatchMaxSize(options.yes("detours") ? 1 : 32);
        boolean pops = group.endsWith("-pop");
        consumer.setClientRebalance(!pops);
        consumer.setMessageModel(group.endsWith("-broadcast") ? MessageModel.BROADCASTING : MessageModel.CLUSTERING);
        consumer.setPullThresholdSizeForTopic(16);
        consumer.setPullInterval(PULL_MILLISECONDS);
        consumer.subscribe(topic, "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            if (messages.stream().anyMatch(Detours::isGivenBack)) {
                context.setDelayLevelWhenNextConsume(pops ? Detours.LEVEL_OF_POP : Detours.LEVEL);
                return ConsumeConcurrentlyStatus.RECONSUME_LATER;
            }
            messages.forEach(message -> receiver.accept(message.getBody()));
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
    }

    @Override
    public boolean send(byte[] body) throws Exception {
        Message message = new Message(topic, body);
        return (options.yes("detours") ? detours.send(producer, message) : producer.send(message)).getSendStatus() == SendStatus.SEND_OK;
    }
}
