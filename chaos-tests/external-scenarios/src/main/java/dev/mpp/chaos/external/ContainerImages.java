package dev.mpp.chaos.external;

import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import java.util.Optional;
import java.util.stream.Stream;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.images.RemoteDockerImage;
import org.testcontainers.utility.DockerImageName;
import picocli.CommandLine.Option;

/** Command-line options that select the Docker images. */
final class ContainerImages {
  @Option(
      names = "--mpp-image",
      paramLabel = "IMAGE",
      defaultValue = "${env:MPP_IMAGE:-mpp}",
      description = "MPP image, built from deploy/container/Dockerfile (default: ${DEFAULT-VALUE})")
  private String mpp = "mpp";

  @Option(
      names = "--mariadb-image",
      paramLabel = "IMAGE",
      defaultValue = "${env:MARIADB_IMAGE:-mariadb:11.4}",
      description = "MariaDB image (default: ${DEFAULT-VALUE})")
  private String mariadb = "mariadb:11.4";

  @Option(
      names = "--mysql-image",
      paramLabel = "IMAGE",
      defaultValue = "${env:MYSQL_IMAGE:-mysql:8.0}",
      description = "MySQL image for --mysql (default: ${DEFAULT-VALUE})")
  private String mysql = "mysql:8.0";

  @Option(
      names = "--host-image",
      paramLabel = "IMAGE",
      defaultValue = "${env:HOST_IMAGE:-alpine:3}",
      description =
          "Image that holds each site's network; needs a shell and ip(8) (default:"
              + " ${DEFAULT-VALUE})")
  private String host = "alpine:3";

  DockerImageName mpp() {
    return DockerImageName.parse(mpp);
  }

  /**
   * Returns the server image, marked as compatible with the flavor's Testcontainers module
   * regardless of its name.
   */
  DockerImageName server(LabFlavor flavor) {
    return DockerImageName.parse(flavor.pick(mariadb, mysql))
        .asCompatibleSubstituteFor(flavor.label());
  }

  DockerImageName host() {
    return DockerImageName.parse(host);
  }

  /**
   * Pulls missing images and returns the reason why containers cannot run, or empty if they can.
   */
  public Optional<String> findMissingPrerequisite(LabFlavor flavor) {
    if (!DockerClientFactory.instance().isDockerAvailable()) {
      return Optional.of("Docker is not available");
    }
    return Stream.of(mpp(), server(flavor), host())
        .flatMap(image -> pullOrDescribeFailure(image).stream())
        .findFirst();
  }

  /**
   * Pulls the image if necessary.
   *
   * @return an error message, or empty if the image is available
   */
  private static Optional<String> pullOrDescribeFailure(DockerImageName image) {
    try {
      String unused = new RemoteDockerImage(image).get();
      return Optional.empty();
    } catch (RuntimeException e) {
      return Optional.of("there is no image " + image + ", and it cannot be pulled");
    } catch (Exception e) {
      throw new LabException("the image " + image + ": " + e);
    }
  }
}
