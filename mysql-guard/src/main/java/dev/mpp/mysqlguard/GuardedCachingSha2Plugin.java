package dev.mpp.mysqlguard;

import com.mysql.cj.conf.PropertyKey;
import com.mysql.cj.exceptions.CJException;
import com.mysql.cj.protocol.Security;
import com.mysql.cj.protocol.a.NativeConstants.StringLengthDataType;
import com.mysql.cj.protocol.a.NativeConstants.StringSelfDataType;
import com.mysql.cj.protocol.a.NativePacketPayload;
import com.mysql.cj.protocol.a.authentication.CachingSha2PasswordPlugin;
import com.mysql.cj.util.StringUtils;
import java.security.DigestException;
import java.util.Arrays;
import java.util.List;

/**
 * Replaces the driver's {@code caching_sha2_password} plugin, which sends the cleartext password to
 * any server that requests it over TLS. A server requests it on an account's first login after a
 * restart (MySQL Reference Manual, Caching SHA-2 Pluggable Authentication). This plugin sends it
 * only to a verified server. Public because the driver instantiates it by name.
 */
public final class GuardedCachingSha2Plugin extends CachingSha2PasswordPlugin {
  private static final int FAST_AUTH_SUCCESS = 3;
  private static final int PERFORM_FULL_AUTH = 4;
  private static final byte REQUEST_PUBLIC_KEY = 2;

  private enum Step {
    CHALLENGE,
    RESULT,
    KEY
  }

  private Step step = Step.CHALLENGE;

  @Override
  public void reset() {
    super.reset();
    step = Step.CHALLENGE;
  }

  @Override
  public void destroy() {
    super.destroy();
    step = Step.CHALLENGE;
  }

  @Override
  public boolean nextAuthenticationStep(
      NativePacketPayload fromServer, List<NativePacketPayload> toServer) {
    toServer.clear();
    if (password == null || password.isEmpty()) {
      toServer.add(new NativePacketPayload(new byte[] {0}));
      return true;
    }
    switch (step) {
      case CHALLENGE -> {
        seed = fromServer.readString(StringSelfDataType.STRING_TERM, null);
        toServer.add(new NativePacketPayload(scramblePassword()));
        step = Step.RESULT;
      }
      case RESULT -> {
        switch (fromServer.readBytes(StringLengthDataType.STRING_FIXED, 1)[0]) {
          case FAST_AUTH_SUCCESS -> {}
          case PERFORM_FULL_AUTH -> toServer.add(new NativePacketPayload(fullAuthResponse()));
          default ->
              throw new CJException("the server sent an invalid caching_sha2_password response");
        }
      }
      case KEY -> {
        publicKeyString = fromServer.readString(StringSelfDataType.STRING_TERM, null);
        toServer.add(new NativePacketPayload(encryptPassword()));
        step = Step.RESULT;
      }
    }
    return true;
  }

  private byte[] scramblePassword() {
    try {
      return Security.scrambleCachingSha2(passwordBytes(), StringUtils.getBytes(seed));
    } catch (DigestException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Answers a full authentication request with the cleartext password (verified TLS), the
   * RSA-encrypted password (configured key) or a public key request (if allowed). Throws otherwise.
   */
  private byte[] fullAuthResponse() {
    if (GuardedSocketFactory.CURRENT_SOCKET.get().canSendCleartextPassword()) {
      byte[] plain = passwordBytes();
      return Arrays.copyOf(plain, plain.length + 1);
    }
    if (serverRSAPublicKeyFile.getValue() != null) {
      return encryptPassword();
    }
    if (protocol
        .getPropertySet()
        .getBooleanProperty(PropertyKey.allowPublicKeyRetrieval)
        .getValue()) {
      step = Step.KEY;
      return new byte[] {REQUEST_PUBLIC_KEY};
    }
    throw PasswordWithheldException.asDriverException(
        false, "the server requested the cleartext password");
  }

  private byte[] passwordBytes() {
    return StringUtils.getBytes(
        password, protocol.getServerSession().getCharsetSettings().getPasswordCharacterEncoding());
  }
}
