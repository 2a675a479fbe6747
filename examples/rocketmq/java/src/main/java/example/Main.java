package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.UUID;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.client.producer.selector.SelectMessageQueueByHash;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;

/**
 * Sends five messages per second with the Java remoting client, and consumes them, with tracing. The argument is a mode: push, broadcast,
 * ordered, pull or transactional. The topic and the groups are named shop-MODE.
 */
public class Main {
  public static void main(String[] args) throws MQClientException, InterruptedException {
    // Without these two, the client trusts any certificate.
    System.setProperty("tls.test.mode.enable", "false");
    System.setProperty("tls.client.authServer", "true");
    String mode = args[0];
    String name = "shop-" + mode;
    if (mode.equals("pull")) {
      startPullConsumer(name);
    } else {
      startPushConsumer(name, mode);
    }
    var producer = startProducer(name, mode);
    while (true) {
      String id = UUID.randomUUID().toString();
      var message = new Message(name, id.getBytes(UTF_8));
      try {
        var result = switch (mode) {
          case "ordered" -> producer.send(message, new SelectMessageQueueByHash(), "customer-1");
          case "transactional" -> producer.sendMessageInTransaction(message, null);
          default -> producer.send(message);
        };
        var status = result.getSendStatus();
        System.out.println(status == SendStatus.SEND_OK ? "acknowledged " + id : "failed " + status);
      } catch (MQClientException | MQBrokerException | RemotingException error) {
        System.out.println("failed " + error);
      }
      Thread.sleep(200);
    }
  }

  /** The hook that signs requests, or null for a release without ACL. */
  static RPCHook credentials() {
    String user = System.getenv("ROCKETMQ_username");
    return user.isEmpty() ? null : new AclClientRPCHook(new SessionCredentials(user, System.getenv("ROCKETMQ_password")));
  }

  static void configure(ClientConfig client) {
    client.setNamesrvAddr(System.getenv("ROCKETMQ_uri"));
    client.setUseTLS(Boolean.parseBoolean(System.getenv("ROCKETMQ_tls")));
    client.setEnableTrace(true);
  }

  static DefaultMQProducer startProducer(String name, String mode) throws MQClientException {
    var producer = mode.equals("transactional") ? transactionalProducer(name) : new DefaultMQProducer(name, credentials());
    configure(producer);
    producer.start();
    return producer;
  }

  static DefaultMQProducer transactionalProducer(String name) {
    var producer = new TransactionMQProducer(name, credentials());
    // A real application commits to its database in the first method, and looks up the outcome in the second.
    producer.setTransactionListener(new TransactionListener() {
      @Override
      public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
        return LocalTransactionState.COMMIT_MESSAGE;
      }

      @Override
      public LocalTransactionState checkLocalTransaction(MessageExt message) {
        return LocalTransactionState.COMMIT_MESSAGE;
      }
    });
    return producer;
  }

  static void startPushConsumer(String name, String mode) throws MQClientException {
    var consumer = new DefaultMQPushConsumer(name, credentials());
    configure(consumer);
    consumer.subscribe(name, "*");
    if (mode.equals("broadcast")) {
      consumer.setMessageModel(MessageModel.BROADCASTING);
      // By default, it would skip what a new broker group has stored before the consumer finds that group.
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_TIMESTAMP);
    }
    if (mode.equals("ordered")) {
      consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
        print(messages);
        return ConsumeOrderlyStatus.SUCCESS;
      });
    } else {
      consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
        print(messages);
        return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
      });
    }
    consumer.start();
    Runtime.getRuntime().addShutdownHook(new Thread(consumer::shutdown));
  }

  static void startPullConsumer(String name) throws MQClientException {
    var consumer = new DefaultLitePullConsumer(name, credentials());
    configure(consumer);
    consumer.setEnableMsgTrace(true);
    consumer.subscribe(name, "*");
    consumer.start();
    new Thread(() -> {
      while (true) {
        print(consumer.poll());
      }
    }).start();
  }

  static void print(List<MessageExt> messages) {
    messages.forEach(message -> System.out.println("received " + new String(message.getBody(), UTF_8)));
  }
}
