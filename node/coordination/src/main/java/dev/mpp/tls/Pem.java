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
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.bouncycastle.util.io.pem.PemWriter;

/** Parses PEM (RFC 7468). Error messages never quote the content, which may be secret. */
public final class Pem {
  private static final Pattern BOUNDARY = Pattern.compile("-----(BEGIN|END) [A-Z0-9 ]+-----");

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
    for (PemObject block : readBlocks(file, bytes)) {
      if (block.getType().equals(PEMParser.TYPE_CERTIFICATE)) {
        found.add(parseDerCertificate(file, block.getContent()));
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
    PemObject block =
        readBlocks(file, bytes).stream()
            .filter(candidate -> candidate.getType().endsWith(PEMParser.TYPE_PRIVATE_KEY))
            .findFirst()
            .orElseThrow(
                () ->
                    new TlsConfigException(
                        file + " holds no complete private key; it has to be PEM"));
    if (block.getType().startsWith("ENCRYPTED") || !block.getHeaders().isEmpty()) {
      throw new TlsConfigException(
          file + " holds an encrypted key; decrypt it: openssl pkey -in OLD -out NEW");
    }
    try {
      PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(toPkcs8(block));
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
            .formatted(file, block.getType(), ALGORITHMS));
  }

  private static byte[] toPkcs8(PemObject key) throws IOException {
    if (key.getType().equals(PEMParser.TYPE_PRIVATE_KEY)) {
      return key.getContent();
    }
    // PEMParser takes only text, and would fail on unrelated blocks of the original file.
    StringWriter text = new StringWriter();
    try (PemWriter writer = new PemWriter(text)) {
      writer.writeObject(key);
    }
    try (PEMParser parser = new PEMParser(new StringReader(text.toString()))) {
      return ((PEMKeyPair) parser.readObject()).getPrivateKeyInfo().getEncoded();
    }
  }

  /** Returns the complete blocks. PEM is ASCII, and any bytes may stand between the blocks. */
  private static List<PemObject> readBlocks(Path file, byte[] bytes) throws TlsConfigException {
    // Indented text, and files that were joined without a line break, have boundaries within lines.
    String text =
        BOUNDARY.matcher(new String(bytes, StandardCharsets.ISO_8859_1)).replaceAll("\n$0\n");
    List<PemObject> blocks = new ArrayList<>();
    try (PemReader reader = new PemReader(new StringReader(text))) {
      for (var block = reader.readPemObject(); block != null; block = reader.readPemObject()) {
        blocks.add(block);
      }
    } catch (DecoderException _) {
      throw new TlsConfigException(file + " is damaged: not Base64");
    } catch (IOException _) {
      // The last block is incomplete. The callers report a block that they need.
    }
    return blocks;
  }
}
