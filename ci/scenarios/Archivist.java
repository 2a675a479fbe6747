import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** Sends and consumes every kind of message. A key starts with its kind. Each line of input is answered by one that starts with "=". */
public class Archivist {
  static {
    // On a busy machine, new connections and rebalances after each timeout would only add to the load.
    System.setProperty("com.rocketmq.remoting.client.closeSocketIfTimeout", "false");
  }

  static final AtomicInteger SEQUENCE = new AtomicInteger();
  /** The time of each acknowledgement, and by group that of each first acceptance. */
  static final Map<String, Long> SENT = new ConcurrentHashMap<>();
  static final Map<String, Map<String, Long>> ACCEPTED = new ConcurrentHashMap<>();
  /** By group, the time of each last acceptance. */
  static final Map<String, Map<String, Long>> LAST_ACCEPTED = new ConcurrentHashMap<>();
  static final List<DefaultMQPushConsumer> CONSUMERS = new ArrayList<>();
  static final TransactionMQProducer PRODUCER = new TransactionMQProducer("archivists");
  static volatile boolean isFlowing;
  /** Whether consumers accept every message. */
  static volatile boolean isLenient;
  static Thread flow;

  static Message message(String topic, String kind, int bytes) {
    byte[] body = new byte[bytes];
    if (!kind.equals("compressed")) {
      new Random().nextBytes(body);
    }
    return new Message(topic, "tag", kind + "-" + SEQUENCE.incrementAndGet(), body);
  }

  static void send(String topic, String kind, int bytes) throws Exception {
    Message message = message(topic, kind, kind.equals("compressed") ? 200_000 : bytes);
    List<Message> all = new ArrayList<>(List.of(message));
    switch (kind) {
      case "delayed" -> message.setDelayTimeLevel(2);
      case "timer" -> message.setDelayTimeSec(1 + new Random().nextInt(12));
      case "batch" -> all.addAll(List.of(message(topic, kind, bytes), message(topic, kind, bytes)));
      default -> { }
    }
    SendResult result = switch (kind) {
      case "batch" -> PRODUCER.send(all);
      case "ordered" -> PRODUCER.send(message, (queues, ignored, key) -> queues.get(0), null);
      case "committed", "open", "aborted" -> PRODUCER.sendMessageInTransaction(message, null);
      default -> PRODUCER.send(message);
    };
    if (result.getSendStatus() == SendStatus.SEND_OK) {
      all.forEach(each -> SENT.put(each.getKeys(), System.currentTimeMillis()));
    }
  }

  static void flow(String[] kinds) {
    Random random = new Random();
    while (isFlowing) {
      String kind = kinds[random.nextInt(kinds.length)];
      try {
        Thread.sleep(100);
        send(kind.equals("ordered") ? "ledger" : "orders", kind, random.nextInt(20_000) + 1);
      } catch (Exception error) {
        // The message is not among the acknowledged ones.
      }
    }
  }

  /** Sends single messages from 16 threads, at a rate or without a limit, and returns how many were acknowledged. */
  static int flood(int seconds, int rate, int bytes, int batch) throws Exception {
    AtomicInteger count = new AtomicInteger();
    long start = System.currentTimeMillis();
    List<Thread> threads = new ArrayList<>();
    for (int index = 0; index < 16; index++) {
      threads.add(new Thread(() -> {
        for (long spent = 0; spent < seconds * 1000L; spent = System.currentTimeMillis() - start) {
          try {
            if (rate > 0 && count.get() > spent * rate / 1000) {
              Thread.sleep(2);
              continue;
            }
            List<Message> all = new ArrayList<>();
            while (all.size() < batch) {
              all.add(message("orders", "plain", bytes));
            }
            SendResult result = batch == 1 ? PRODUCER.send(all.get(0)) : PRODUCER.send(all);
            count.addAndGet(result.getSendStatus() == SendStatus.SEND_OK ? batch : 0);
          } catch (Exception error) {
            // It is not counted.
          }
        }
      }));
      threads.get(index).start();
    }
    for (Thread thread : threads) {
      thread.join();
    }
    return count.get();
  }

  static boolean accepts(String group, MessageExt message) {
    String key = message.getKeys();
    if (!isLenient && (key.startsWith("dead") || key.startsWith("retried") && message.getReconsumeTimes() == 0)) {
      return false;
    }
    long now = System.currentTimeMillis();
    LAST_ACCEPTED.get(group).put(key, now);
    ACCEPTED.get(group).putIfAbsent(key, now);
    return true;
  }

  static void consume(String group, String topic) throws Exception {
    ACCEPTED.put(group, new ConcurrentHashMap<>());
    LAST_ACCEPTED.put(group, new ConcurrentHashMap<>());
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group);
    consumer.setNamesrvAddr(PRODUCER.getNamesrvAddr());
    consumer.setMqClientApiTimeout(30_000);
    consumer.setPollNameServerInterval(2000);
    consumer.setHeartbeatBrokerInterval(3000);
    consumer.setPersistConsumerOffsetInterval(500);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setClientRebalance(!group.equals("pop"));
    consumer.setMaxReconsumeTimes(group.equals("pop") ? 16 : 1);
    consumer.subscribe(topic, "*");
    if (group.equals("orderly")) {
      consumer.registerMessageListener((MessageListenerOrderly) (messages, context) ->
          accepts(group, messages.get(0)) ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
    } else {
      consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) ->
          accepts(group, messages.get(0)) ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER);
    }
    consumer.start();
    CONSUMERS.add(consumer);
  }

  static Collection<?> run(String... words) throws Exception {
    switch (words[0]) {
      case "send" -> { // TOPIC KIND COUNT BYTES
        for (int count = Integer.parseInt(words[3]); count > 0; count--) {
          send(words[1], words[2], Integer.parseInt(words[4]));
        }
      }
      case "flow" -> { // KIND,...
        isFlowing = true;
        flow = new Thread(() -> flow(words[1].split(",")));
        flow.start();
      }
      case "pause" -> {
        isFlowing = false;
        flow.join();
      }
      case "flood" -> { // SECONDS RATE BYTES BATCH
        return List.of(flood(Integer.parseInt(words[1]), Integer.parseInt(words[2]), Integer.parseInt(words[3]), Integer.parseInt(words[4])));
      }
      case "relent" -> isLenient = true;
      case "consume" -> consume(words[1], words[2]);
      case "stop" -> {
        CONSUMERS.forEach(DefaultMQPushConsumer::shutdown);
        CONSUMERS.clear();
      }
      case "sent" -> {
        return SENT.entrySet();
      }
      case "accepted" -> {
        return ACCEPTED.get(words[1]).entrySet();
      }
      case "last-accepted" -> {
        return LAST_ACCEPTED.get(words[1]).entrySet();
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
      PRODUCER.setMqClientApiTimeout(30_000);
      PRODUCER.setSendMsgTimeout(10000);
      PRODUCER.setRetryTimesWhenSendFailed(0);
      PRODUCER.setPollNameServerInterval(2000);
      PRODUCER.setHeartbeatBrokerInterval(3000);
      PRODUCER.setCompressMsgBodyOverHowmuch(150_000);
      PRODUCER.setTransactionListener(new TransactionListener() {
        public LocalTransactionState executeLocalTransaction(Message message, Object ignored) {
          return message.getKeys().startsWith("open") ? LocalTransactionState.UNKNOW : decide(message);
        }

        public LocalTransactionState checkLocalTransaction(MessageExt message) {
          return decide(message);
        }

        LocalTransactionState decide(Message message) {
          return message.getKeys().startsWith("aborted") ? LocalTransactionState.ROLLBACK_MESSAGE : LocalTransactionState.COMMIT_MESSAGE;
        }
      });
      PRODUCER.start();
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        System.out.println("= " + String.join(" ", run(line.split(" ")).stream().map(Object::toString).toList()));
      }
    } catch (Exception error) {
      error.printStackTrace(System.out);
    }
    Runtime.getRuntime().halt(0);
  }
}
