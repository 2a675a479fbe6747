package example;

import java.util.UUID;
import org.springframework.amqp.AmqpException;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Sends five messages per second with Spring AMQP, and consumes them. */
@SpringBootApplication
public class Main {
  private static final String QUEUE = "orders-spring";

  @Bean
  Queue orders() {
    return QueueBuilder.durable(QUEUE).quorum().build();
  }

  @RabbitListener(queues = QUEUE)
  void receive(String id) {
    System.out.println("received " + id);
  }

  public static void main(String[] args) throws InterruptedException {
    var context = SpringApplication.run(Main.class, args);
    var rabbit = context.getBean(RabbitTemplate.class);
    while (context.isActive()) {
      String id = UUID.randomUUID().toString();
      try {
        rabbit.invoke(channel -> {
          channel.convertAndSend(QUEUE, id);
          channel.waitForConfirmsOrDie(10_000);
          return null;
        });
        System.out.println("acknowledged " + id);
      } catch (AmqpException error) {
        System.out.println("failed " + error);
      }
      Thread.sleep(200);
    }
  }
}
