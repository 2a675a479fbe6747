import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;

/**
 * Publishes from several threads, each of which waits for every acknowledgement.
 *
 * <p>Each input line is FAMILY HOST PASSWORD SECONDS. The response is "=", the messages per second, and the 99th percentile in milliseconds.
 */
public final class Publishers {
    private static final int THREADS = 16;
    private static final byte[] BODY = new byte[1_000];
    private static final String QUEUE = "bench";

    private interface Publisher {
        void publish() throws Exception;
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        try {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                String[] words = line.split(" ");
                int seconds = Integer.parseInt(words[3]);
                boolean isRabbitmq = words[0].startsWith("rabbitmq");
                Map<String, Object> queue = words[0].equals("rabbitmq-untyped") ? Map.of() : Map.of("x-queue-type", "quorum");
                System.out.println(isRabbitmq ? rabbitmq(words[1], words[2], queue, seconds) : rocketmq(words[1], words[2], seconds));
            }
        } catch (Exception failure) {
            failure.printStackTrace(System.out);
        }
        // The clients leave threads behind.
        System.exit(0);
    }

    private static String rabbitmq(String host, String password, Map<String, Object> queue, int seconds) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost(host);
        factory.setUsername("admin");
        factory.setPassword(password);
        try (Connection connection = factory.newConnection()) {
            Channel first = connection.createChannel();
            first.queueDeclare(QUEUE, true, false, false, queue);
            List<Publisher> publishers = new ArrayList<>();
            for (int number = 0; number < THREADS; number++) {
                Channel channel = connection.createChannel();
                channel.confirmSelect();
                publishers.add(() -> {
                    channel.basicPublish("", QUEUE, MessageProperties.PERSISTENT_BASIC, BODY);
                    channel.waitForConfirmsOrDie(30_000);
                });
            }
            String result = measure(publishers, seconds);
            first.queueDelete(QUEUE);
            return result;
        }
    }

    private static String rocketmq(String host, String password, int seconds) throws Exception {
        String[] keys = password.split(":");
        AclClientRPCHook signer = keys.length == 2 ? new AclClientRPCHook(new SessionCredentials(keys[0], keys[1])) : null;
        DefaultMQProducer producer = new DefaultMQProducer("bench", signer);
        producer.setNamesrvAddr(host + ":9876");
        producer.setSendMsgTimeout(30_000);
        producer.start();
        Publisher publisher = () -> {
            // Every broker has this topic.
            SendStatus status = producer.send(new Message("BenchmarkTest", BODY)).getSendStatus();
            if (status != SendStatus.SEND_OK) {
                throw new IllegalStateException("a send ended with " + status);
            }
        };
        String result = measure(Collections.nCopies(THREADS, publisher), seconds);
        producer.shutdown();
        return result;
    }

    private static String measure(List<Publisher> publishers, int seconds) throws Exception {
        long begun = System.nanoTime();
        List<Callable<List<Long>>> loops = new ArrayList<>();
        for (Publisher publisher : publishers) {
            loops.add(() -> {
                List<Long> latencies = new ArrayList<>();
                for (long sent = System.nanoTime(); sent - begun < seconds * 1e9; sent = System.nanoTime()) {
                    publisher.publish();
                    latencies.add(System.nanoTime() - sent);
                }
                return latencies;
            });
        }
        ExecutorService pool = Executors.newFixedThreadPool(THREADS);
        List<Long> all = new ArrayList<>();
        for (Future<List<Long>> loop : pool.invokeAll(loops)) {
            all.addAll(loop.get());
        }
        double elapsed = (System.nanoTime() - begun) / 1e9;
        pool.shutdown();
        Collections.sort(all);
        return "= " + all.size() / elapsed + " " + all.get(all.size() * 99 / 100) / 1e6;
    }
}
