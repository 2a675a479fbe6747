package example;

import java.util.UUID;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.apache.rocketmq.spring.core.RocketMQTemplate;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.messaging.MessagingException;
import org.springframework.stereotype.Component;

/** Sends five messages per second with rocketmq-spring, and consumes them. */
@SpringBootApplication
public class Main {
  @Component
  @RocketMQMessageListener(topic = "shop-spring", consumerGroup = "shop-spring", tlsEnable = "${ROCKETMQ_tls}")
  public static class Listener implements RocketMQListener<String> {
    @Override
    public void onMessage(String id) {
      System.out.println("received " + id);
    }
  }

  public static void main(String[] args) throws InterruptedException {
    // Without these two, the client trusts any certificate.
    System.setProperty("tls.test.mode.enable", "false");
    System.setProperty("tls.client.authServer", "true");
    var rocketmq = SpringApplication.run(Main.class, args).getBean(RocketMQTemplate.class);
    while (true) {
      String id = UUID.randomUUID().toString();
      try {
        var status = rocketmq.syncSend("shop-spring", id).getSendStatus();
        System.out.println(status == SendStatus.SEND_OK ? "acknowledged " + id : "failed " + status);
      } catch (MessagingException error) {
        System.out.println("failed " + error.getMostSpecificCause());
      }
      Thread.sleep(200);
    }
  }
}
