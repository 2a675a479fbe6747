import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** Creates a topic and a group, sends messages with the keys order-0 and so on, and prints a time in the middle that no message has. */
public final class SendMessages {
    private static final int BATCH = 100;

    public static void main(String[] arguments) throws Exception {
        String nameServer = arguments[0];
        String broker = arguments[1];
        String topic = arguments[2];
        int count = Integer.parseInt(arguments[4]);
        DefaultMQAdminExt admin = new DefaultMQAdminExt(30_000);
        admin.setNamesrvAddr(nameServer);
        admin.start();
        admin.createAndUpdateTopicConfig(broker, new TopicConfig(topic, 8, 8, 6));
        SubscriptionGroupConfig group = new SubscriptionGroupConfig();
        group.setGroupName(arguments[3]);
        admin.createAndUpdateSubscriptionGroupConfig(broker, group);
        Thread.sleep(3_000);
        DefaultMQProducer producer = new DefaultMQProducer("bench");
        producer.setNamesrvAddr(nameServer);
        producer.setSendMsgTimeout(30_000);
        producer.start();
        for (int first = 0; first < count; first += BATCH) {
            if (first == count / 2) {
                Thread.sleep(50);
                System.out.println("middle " + System.currentTimeMillis());
                Thread.sleep(50);
            }
            List<Message> batch = new ArrayList<>();
            for (int number = first; number < first + BATCH; number++) {
                batch.add(new Message(topic, "new", "order-" + number, "x".repeat(200).getBytes(StandardCharsets.UTF_8)));
            }
            producer.send(batch);
        }
        // The index is built after the messages are stored.
        Thread.sleep(3_000);
        System.exit(0);
    }
}
