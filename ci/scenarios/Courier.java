import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

/** Sends and consumes messages on command. Each line of input is answered by one that starts with "=". */
public class Courier {
  /** Each message of this topic is rejected once, so it passes through the group's retry queue. */
  static final String RETRIED = "retried";
  static final String TAG = "parcel";
  static final AtomicInteger SEQUENCE = new AtomicInteger();
  static final Map<String, Long> SENT = new ConcurrentHashMap<>();
  static final Map<String, Set<String>> ACCEPTED = new ConcurrentHashMap<>();
  static final Map<String, DefaultMQPushConsumer> CONSUMERS = new ConcurrentHashMap<>();
  static final AclClientRPCHook SIGNER = System.getenv("ACCESS_KEY") == null ? null
      : new AclClientRPCHook(new SessionCredentials(System.getenv("ACCESS_KEY"), System.getenv("SECRET_KEY")));
  static final DefaultMQProducer PRODUCER = new DefaultMQProducer("couriers", SIGNER);
  static final List<String> FLOW_ERRORS = new CopyOnWriteArrayList<>();
  static volatile boolean isFlowing;
  static Thread flow;

  static void send(String topic, int bytes, String... property) throws Exception {
    String key = topic + "-" + SEQUENCE.incrementAndGet();
    byte[] body = new byte[bytes];
    new Random().nextBytes(body);
    Message message = new Message(topic, TAG, key, body);
    if (property.length == 2) {
      message.getProperties().put(property[0], property[1]);
    }
    PRODUCER.send(message);
    SENT.put(key, System.currentTimeMillis());
  }

  static void flow(String topic) {
    while (isFlowing) {
      try {
        Thread.sleep(50);
        send(topic, 200);
      } catch (Exception error) {
        FLOW_ERRORS.add(error.getClass().getSimpleName());
      }
    }
  }

  static void consume(String group, String... topics) throws Exception {
    Set<String> accepted = ACCEPTED.computeIfAbsent(group, name -> ConcurrentHashMap.newKeySet());
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group, SIGNER, new AllocateMessageQueueAveragely());
    consumer.setNamesrvAddr(PRODUCER.getNamesrvAddr());
    consumer.setPollNameServerInterval(2000);
    consumer.setHeartbeatBrokerInterval(2000);
    consumer.setPersistConsumerOffsetInterval(1000);
    consumer.setAwaitTerminationMillisWhenShutdown(5000);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    for (String topic : topics) {
      consumer.subscribe(topic, TAG);
    }
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      if (messages.get(0).getKeys().startsWith(RETRIED) && messages.get(0).getReconsumeTimes() == 0) {
        context.setDelayLevelWhenNextConsume(1);
        return ConsumeConcurrentlyStatus.RECONSUME_LATER;
      }
      accepted.add(messages.get(0).getKeys());
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
    CONSUMERS.put(group, consumer);
  }

  static Collection<String> run(String... words) throws Exception {
    switch (words[0]) {
      case "send" -> { // TOPIC COUNT BYTES [PROPERTY=VALUE]
        for (int count = Integer.parseInt(words[2]); count > 0; count--) {
          send(words[1], Integer.parseInt(words[3]), words[words.length - 1].split("="));
        }
      }
      case "flow" -> {
        isFlowing = true;
        flow = new Thread(() -> flow(words[1]));
        flow.start();
      }
      case "pause" -> {
        isFlowing = false;
        flow.join();
        return FLOW_ERRORS;
      }
      case "consume" -> consume(words[1], words[2].split(","));
      case "stop" -> CONSUMERS.remove(words[1]).shutdown();
      case "sent" -> {
        return SENT.keySet();
      }
      case "times" -> {
        return SENT.entrySet().stream().map(Object::toString).toList();
      }
      case "accepted" -> {
        return ACCEPTED.get(words[1]);
      }
      case "find" -> { // TOPIC KEY
        return List.of(PRODUCER.queryMessage(words[1], words[2], 1, 0, Long.MAX_VALUE).getMessageList().get(0).getKeys());
      }
      default -> throw new IllegalArgumentException(words[0]);
    }
    return List.of();
  }

  public static void main(String[] arguments) {
    try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in))) {
      PRODUCER.setNamesrvAddr(arguments[0]);
      PRODUCER.setSendMsgTimeout(20000);
      PRODUCER.setRetryTimesWhenSendFailed(10);
      PRODUCER.setPollNameServerInterval(1000);
      PRODUCER.setCompressMsgBodyOverHowmuch(Integer.MAX_VALUE);
      PRODUCER.start();
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        System.out.println("= " + String.join(" ", run(line.split(" "))));
      }
    } catch (Exception error) {
      error.printStackTrace(System.out);
    }
    Runtime.getRuntime().halt(0);
  }
}
