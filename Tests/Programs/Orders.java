import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;

/**
 * Usage: Orders publish|consume careful|careless. The careless publisher turns on confirms but
 * ignores them, and the careless consumer turns off automatic recovery.
 */
public final class Orders {
  private Orders() {}

  public static void main(String[] arguments) throws Exception {
    boolean isCareful = arguments[1].equals("careful");
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(System.getenv("AMQP_URL"));
    factory.setNetworkRecoveryInterval(1000);
    if (arguments[0].equals("publish")) {
      publish(factory, isCareful);
    } else {
      consume(factory, isCareful);
    }
  }

  private static void publish(ConnectionFactory factory, boolean isCareful) throws Exception {
    factory.setAutomaticRecoveryEnabled(false);
    int number = 0;
    while (true) {
      try (Connection connection = factory.newConnection()) {
        Channel channel = connection.createChannel();
        channel.queueDeclare("orders", true, false, false, null);
        channel.confirmSelect();
        while (true) {
          String order = ProcessHandle.current().pid() + "-" + number;
          channel.basicPublish("", "orders", MessageProperties.PERSISTENT_BASIC, order.getBytes());
          if (isCareful) {
            channel.waitForConfirmsOrDie(10_000);
          }
          System.out.println("sent " + order);
          number += 1;
          Thread.sleep(20);
        }
      } catch (Exception error) {
        System.out.println("reconnecting after " + error);
        Thread.sleep(500);
      }
    }
  }

  private static void consume(ConnectionFactory factory, boolean isCareful) throws Exception {
    factory.setAutomaticRecoveryEnabled(isCareful);
    Channel channel = factory.newConnection().createChannel();
    channel.queueDeclare("orders", true, false, false, null);
    channel.basicQos(10);
    channel.basicConsume(
        "orders",
        false,
        (tag, delivery) -> {
          System.out.println("handled " + new String(delivery.getBody()));
          channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
        },
        tag -> System.out.println("cancelled"));
    Thread.sleep(Long.MAX_VALUE);
  }
}
