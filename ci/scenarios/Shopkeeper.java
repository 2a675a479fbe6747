import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * An application on RocketMQ's own Java clients, for the scenario of the message commands. It reads one command per line, and responds
 * with one line that starts with "= ". Its arguments are the name server and the proxy; its keys are in ACCESS_KEY and SECRET_KEY.
 */
public final class Shopkeeper {
    private static final String ACCESS_KEY = System.getenv("ACCESS_KEY");
    private static final String SECRET_KEY = System.getenv("SECRET_KEY");
    private static final AclClientRPCHook SIGNER = new AclClientRPCHook(new SessionCredentials(ACCESS_KEY, SECRET_KEY));

    private final Map<String, AutoCloseable> consumers = new ConcurrentHashMap<>();
    private final Map<String, Queue<String>> accepted = new ConcurrentHashMap<>();
    private final Map<String, Boolean> failing = new ConcurrentHashMap<>();
    private final DefaultMQProducer producer = new DefaultMQProducer("shopkeeper", SIGNER);
    private final String nameServer;
    private final String proxy;

    private Shopkeeper(String nameServer, String proxy) throws Exception {
        this.nameServer = nameServer;
        this.proxy = proxy;
        producer.setNamesrvAddr(nameServer);
        producer.setSendMsgTimeout(20_000);
        // A repeated send would look like a duplicate of the resend.
        producer.setRetryTimesWhenSendFailed(0);
        producer.start();
    }

    /** The first message of each key prefix is long enough to be compressed, and has a terminal escape sequence. */
    private static String body(String key) {
        return key.endsWith("-0") ? "\u001b[2J<b>" + key.repeat(2_000) : "body of " + key;
    }

    private String send(String topic, String prefix, int count) throws Exception {
        List<String> ids = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            String key = prefix + "-" + number;
            SendResult result = producer.send(new Message(topic, "new", key + " " + prefix, body(key).getBytes(StandardCharsets.UTF_8)));
            ids.add(result.getMsgId() + "/" + result.getOffsetMsgId());
        }
        return String.join(" ", ids);
    }

    private boolean receive(String group, String topic, String key, byte[] body) {
        if (failing.getOrDefault(group, false)) {
            return false;
        }
        boolean isIntact = new String(body, StandardCharsets.UTF_8).equals(body(key));
        accepted.get(group).add(topic + ":" + key + (isIntact ? "" : ":damaged"));
        return true;
    }

    private boolean receive(String group, MessageExt message) {
        return receive(group, message.getTopic(), message.getKeys().split(" ")[0], message.getBody());
    }

    private AutoCloseable start(String group, String topic, boolean isOrdered) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group, SIGNER, new AllocateMessageQueueAveragely());
        consumer.setNamesrvAddr(nameServer);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.setMaxReconsumeTimes(0);
        consumer.setConsumeThreadMin(4);
        consumer.setPollNameServerInterval(2_000);
        consumer.setAwaitTerminationMillisWhenShutdown(5_000);
        consumer.subscribe(topic, "new");
        if (isOrdered) {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) ->
                receive(group, messages.get(0)) ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
        } else {
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) ->
                receive(group, messages.get(0)) ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER);
        }
        consumer.start();
        return consumer::shutdown;
    }

    private AutoCloseable startPop(String group, String topic) throws Exception {
        ClientConfiguration configuration = ClientConfiguration.newBuilder()
            .setEndpoints(proxy)
            .setRequestTimeout(java.time.Duration.ofSeconds(20))
            .setCredentialProvider(new StaticSessionCredentialsProvider(ACCESS_KEY, SECRET_KEY))
            .build();
        return ClientServiceProvider.loadService().newPushConsumerBuilder()
            .setClientConfiguration(configuration)
            .setConsumerGroup(group)
            .setSubscriptionExpressions(Map.of(topic, new FilterExpression("new")))
            .setMessageListener(message -> {
                byte[] body = new byte[message.getBody().remaining()];
                message.getBody().get(body);
                boolean isAccepted = receive(group, message.getTopic(), message.getKeys().iterator().next().split(" ")[0], body);
                return isAccepted ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
            })
            .build();
    }

    private String run(String[] words) throws Exception {
        String name = words[1];
        switch (words[0]) {
            case "send":
                return send(name, words[2], Integer.parseInt(words[3]));
            case "start":
                accepted.put(name, new ConcurrentLinkedQueue<>());
                consumers.put(name, words[3].equals("pop") ? startPop(name, words[2]) : start(name, words[2], words[3].equals("ordered")));
                return "";
            case "stop":
                consumers.remove(name).close();
                return "";
            case "fail":
                failing.put(name, Boolean.parseBoolean(words[2]));
                return "";
            case "accepted":
                return String.join(" ", accepted.get(name));
            default:
                throw new IllegalArgumentException(words[0]);
        }
    }

    public static void main(String[] arguments) {
        try {
            Shopkeeper shopkeeper = new Shopkeeper(arguments[0], arguments[1]);
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                System.out.println("= " + shopkeeper.run(line.split(" ")));
            }
        } catch (Exception error) {
            error.printStackTrace(System.out);
        }
        // The clients' threads would keep the process alive.
        Runtime.getRuntime().halt(0);
    }
}
