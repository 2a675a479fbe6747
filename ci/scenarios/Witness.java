import static java.nio.charset.StandardCharsets.UTF_8;

import com.alibaba.fastjson2.JSON;
import com.alibaba.fastjson2.JSONArray;
import com.alibaba.fastjson2.JSONObject;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.security.Security;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.zip.CRC32;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.netty.NettyClientConfig;
import org.apache.rocketmq.remoting.netty.NettyRemotingClient;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.RequestCode;
import org.apache.rocketmq.remoting.protocol.ResponseCode;

/** The client of the RocketMQ judge. Each line of input is a JSON request, and is answered by "=" and Base64-encoded JSON. */
public class Witness {
  static final int TIMEOUT_MILLISECONDS = 30_000;
  static final int ATTEMPTS_WHILE_BUSY = 20;
  /** Larger bodies only fill files, and are not worth the time that compression takes. */
  static final int MAX_COMPRESSED_BYTES = 20_000;
  static final Queue<List<Object>> RECEIVED = new ConcurrentLinkedQueue<>();
  static JSONObject access;
  static RPCHook signer;
  static NettyRemotingClient remoting;
  static DefaultMQPushConsumer consumer;

  static void connect(JSONObject request) {
    if (remoting != null) {
      remoting.shutdown();
    }
    access = request;
    JSONArray keys = request.getJSONArray("keys");
    signer = keys.isEmpty() ? null : new AclClientRPCHook(new SessionCredentials(keys.getString(0), keys.getString(1)));
    NettyClientConfig configuration = new NettyClientConfig();
    configuration.setUseTLS(request.getBooleanValue("tls"));
    configuration.setConnectTimeoutMillis(TIMEOUT_MILLISECONDS);
    remoting = new NettyRemotingClient(configuration);
    remoting.registerRPCHook(signer);
    remoting.start();
  }

  static void configure(ClientConfig client) {
    client.setNamesrvAddr(access.getString("nameServers"));
    client.setUseTLS(access.getBooleanValue("tls"));
    client.setMqClientApiTimeout(TIMEOUT_MILLISECONDS);
  }

  static String key(MessageExt message) {
    return Objects.requireNonNullElse(message.getKeys(), "offset-" + message.getQueueOffset());
  }

  static List<Object> describe(MessageExt message) {
    CRC32 checksum = new CRC32();
    byte[] body = Objects.requireNonNullElse(message.getBody(), new byte[0]);
    checksum.update(body);
    Map<String, String> properties = new TreeMap<>(Objects.requireNonNullElse(message.getProperties(), Map.of()));
    List<Object> header = List.of(message.getTopic(), properties, message.getFlag(), message.getBornTimestamp(), message.getReconsumeTimes());
    checksum.update(header.toString().getBytes(UTF_8));
    String content = body.length + " bytes " + Long.toHexString(checksum.getValue());
    return List.of(key(message), message.getQueueOffset(), message.getCommitLogOffset(), message.getStoreTimestamp(), content);
  }

  static Object call(JSONObject request) throws Exception {
    int code = request.getIntValue("code");
    RemotingCommand command = RemotingCommand.createRequestCommand(code, null);
    command.setVersion(MQVersion.CURRENT_VERSION);
    request.getJSONObject("fields").forEach((name, value) -> command.addExtField(name, value.toString()));
    command.setBody(request.getString("body").getBytes(UTF_8));
    RemotingCommand response = remoting.invokeSync(request.getString("address"), command, TIMEOUT_MILLISECONDS);
    byte[] body = Objects.requireNonNullElse(response.getBody(), new byte[0]);
    JSONObject result = JSONObject.of("code", response.getCode(), "remark", "" + response.getRemark(), "fields", response.getExtFields());
    if (code == RequestCode.PULL_MESSAGE || code == RequestCode.QUERY_MESSAGE) {
      return result.fluentPut("messages", MessageDecoder.decodes(ByteBuffer.wrap(body)).stream().map(Witness::describe).toList());
    }
    return result.fluentPut("body", new String(body, UTF_8));
  }

  /** Returns the queue offset, or an error. It retries only if the broker has stored nothing, so it causes no duplicates. */
  static String send(DefaultMQProducer producer, JSONObject draft) throws InterruptedException {
    byte[] body = new byte[draft.getIntValue("bytes")];
    new Random(draft.getString("key").hashCode()).nextBytes(body);
    Message message = new Message(draft.getString("topic"), draft.getString("tag"), draft.getString("key"), body);
    message.putUserProperty("length", "" + body.length);
    if (draft.containsKey("level")) {
      message.setDelayTimeLevel(draft.getIntValue("level"));
    }
    if (draft.containsKey("seconds")) {
      message.setDelayTimeSec(draft.getIntValue("seconds"));
    }
    producer.setCompressMsgBodyOverHowmuch(body.length > MAX_COMPRESSED_BYTES ? Integer.MAX_VALUE : 4096);
    MessageQueue queue = new MessageQueue(message.getTopic(), draft.getString("broker"), draft.getIntValue("queue"));
    for (int attempt = 1; ; attempt++) {
      try {
        return "" + producer.send(message, queue, TIMEOUT_MILLISECONDS).getQueueOffset();
      } catch (Exception error) {
        boolean isBusy = error instanceof MQBrokerException refusal && refusal.getResponseCode() == ResponseCode.SYSTEM_BUSY;
        if (!isBusy || attempt == ATTEMPTS_WHILE_BUSY) {
          return error.toString().lines().findFirst().orElseThrow();
        }
        Thread.sleep(500);
      }
    }
  }

  /** Uses a new producer, which has no outdated routes. */
  static List<String> sendAll(JSONArray drafts) throws Exception {
    DefaultMQProducer producer = new DefaultMQProducer("judge-producers", signer);
    configure(producer);
    producer.start();
    try {
      List<String> results = new ArrayList<>();
      for (int index = 0; index < drafts.size(); index++) {
        results.add(send(producer, drafts.getJSONObject(index)));
      }
      return results;
    } finally {
      producer.shutdown();
    }
  }

  static void consume(JSONObject request) throws Exception {
    RECEIVED.clear();
    consumer = new DefaultMQPushConsumer(request.getString("group"), signer);
    configure(consumer);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    for (Object topic : request.getJSONArray("topics")) {
      consumer.subscribe(topic.toString(), "*");
    }
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      String broker = context.getMessageQueue().getBrokerName();
      messages.forEach(each -> RECEIVED.add(List.of(each.getTopic(), broker, each.getQueueId(), each.getQueueOffset(), key(each))));
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
  }

  static Object run(JSONObject request) throws Exception {
    switch (request.getString("command")) {
      case "connect" -> connect(request);
      case "consume" -> consume(request);
      case "stop" -> consumer.shutdown();
      case "call" -> {
        return call(request);
      }
      case "send" -> {
        return sendAll(request.getJSONArray("messages"));
      }
      case "received" -> {
        return new ArrayList<>(RECEIVED);
      }
      default -> throw new IllegalArgumentException(request.getString("command"));
    }
    return true;
  }

  public static void main(String[] arguments) {
    // A replaced pod has a new address.
    Security.setProperty("networkaddress.cache.ttl", "0");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
    new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().forEach(line -> {
      JSONObject response;
      try {
        response = JSONObject.of("result", run(JSON.parseObject(line)));
      } catch (Exception | LinkageError error) {
        response = JSONObject.of("error", error.toString());
      }
      System.out.println("= " + Base64.getEncoder().encodeToString(JSON.toJSONBytes(response)));
    });
    Runtime.getRuntime().halt(0);
  }
}
