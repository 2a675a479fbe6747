package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import java.util.UUID;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** Sends five messages per second through the proxy with the Java gRPC client, and consumes them. */
public class Main {
  static final String NAME = "shop-grpc";

  static ClientConfiguration configuration() {
    var builder = ClientConfiguration.newBuilder()
        .setEndpoints(System.getenv("ROCKETMQ_proxy"))
        .enableSsl(Boolean.parseBoolean(System.getenv("ROCKETMQ_tls")));
    String user = System.getenv("ROCKETMQ_username");
    if (!user.isEmpty()) {
      builder.setCredentialProvider(new StaticSessionCredentialsProvider(user, System.getenv("ROCKETMQ_password")));
    }
    return builder.build();
  }

  public static void main(String[] args) throws ClientException, InterruptedException {
    var provider = ClientServiceProvider.loadService();
    provider.newPushConsumerBuilder()
        .setClientConfiguration(configuration())
        .setConsumerGroup(NAME)
        .setSubscriptionExpressions(Map.of(NAME, FilterExpression.SUB_ALL))
        .setMessageListener(message -> {
          System.out.println("received " + UTF_8.decode(message.getBody()));
          return ConsumeResult.SUCCESS;
        })
        .build();
    var producer = provider.newProducerBuilder().setClientConfiguration(configuration()).setTopics(NAME).build();
    while (true) {
      String id = UUID.randomUUID().toString();
      try {
        producer.send(provider.newMessageBuilder().setTopic(NAME).setBody(id.getBytes(UTF_8)).build());
        System.out.println("acknowledged " + id);
      } catch (ClientException | RuntimeException error) { // Transport errors are unchecked.
        System.out.println("failed " + error);
      }
      Thread.sleep(200);
    }
  }
}
