package dev.mpp.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

/** Parses PEM (RFC 7468). Error messages never quote the content, which may be secret. */
public final class Pem {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

  private static final String PKCS8_TYPE = "PRIVATE KEY";

  private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");

  private Pem() {}

  /**
   * Returns the certificates in file order; there is at least one.
   *
   * @param file used only in error messages
   */
  public static List<X509Certificate> parseCertificates(Path file, byte[] bytes)
      throws TlsConfigException {
    List<X509Certificate> found = new ArrayList<>();
    for (Block block : readBlocks(file, bytes)) {
      if (block.type().equals("CERTIFICATE")) {
        found.add(parseDerCertificate(file, block.content()));
      }
    }
    if (found.isEmpty()) {
      throw new TlsConfigException(file + " holds no complete certificate; it has to be PEM");
    }
    return found;
  }

  private static X509Certificate parseDerCertificate(Path file, byte[] der)
      throws TlsConfigException {
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      return (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der));
    } catch (CertificateException e) {
      throw new TlsConfigException(file + " holds a damaged certificate", e);
    }
  }

  /** Parses the file's first private key, which is unencrypted PKCS #8, PKCS #1 or SEC 1. */
  public static PrivateKey parsePrivateKey(Path file, byte[] bytes) throws TlsConfigException {
    Block block =
        readBlocks(file, bytes).stream()
            .filter(candidate -> candidate.type().endsWith(PKCS8_TYPE))
            .findFirst()
            .orElseThrow(
                () ->
                    new TlsConfigException(
                        file + " holds no complete private key; it has to be PEM"));
    if (block.type().startsWith("ENCRYPTED") || block.hasHeaders()) {
      throw new TlsConfigException(
          file + " holds an encrypted key; decrypt it: openssl pkey -in OLD -out NEW");
    }
    try {
      PKCS8EncodedKeySpec spec =
          new PKCS8EncodedKeySpec(
              block.type().equals(PKCS8_TYPE) ? block.content() : TraditionalKeys.toPkcs8(block));
      for (String algorithm : ALGORITHMS) {
        try {
          return KeyFactory.getInstance(algorithm).generatePrivate(spec);
        } catch (InvalidKeySpecException _) {
          // Try the next algorithm.
        }
      }
    } catch (GeneralSecurityException | IOException | RuntimeException _) {
      // Bouncy Castle's messages can quote the content.
    }
    throw new TlsConfigException(
        "%s holds a damaged \"%s\", or a key that is not %s; try openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW"
            .formatted(file, block.type(), ALGORITHMS));
  }

  /** Returns the complete blocks. PEM is ASCII, and any bytes may stand between the blocks. */
  private static List<Block> readBlocks(Path file, byte[] bytes) throws TlsConfigException {
    List<Block> blocks = new ArrayList<>();
    Matcher block = BLOCK.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
    while (block.find()) {
      String body = block.group(2);
      String base64 =
          body.lines().filter(line -> !line.contains(":")).collect(Collectors.joining());
      try {
        byte[] content = Base64.getDecoder().decode(base64.replaceAll("\\s", ""));
        blocks.add(new Block(block.group(1), body.contains(":"), content));
      } catch (IllegalArgumentException _) {
        throw new TlsConfigException(file + " is damaged: not Base64");
      }
    }
    return blocks;
  }

  /** A PEM block. Only an encrypted key in OpenSSL's traditional format has headers. */
  @SuppressWarnings("ArrayRecordComponent") // Blocks are neither shared nor compared.
  private record Block(String type, boolean hasHeaders, byte[] content) {}

  /**
   * Converts PKCS #1 and SEC 1 keys. No other format loads Bouncy Castle, whose signed jars the JVM
   * must verify at every start and cannot put into a start-up cache.
   */
  private static final class TraditionalKeys {
    static byte[] toPkcs8(Block key) throws IOException {
      // PEMParser takes only text, and would fail on unrelated blocks of the original file.
      StringWriter text = new StringWriter();
      try (PemWriter writer = new PemWriter(text)) {
        writer.writeObject(new PemObject(key.type(), key.content()));
      }
      try (PEMParser parser = new PEMParser(new StringReader(text.toString()))) {
        return ((PEMKeyPair) parser.readObject()).getPrivateKeyInfo().getEncoded();
      }
    }
  }
}
