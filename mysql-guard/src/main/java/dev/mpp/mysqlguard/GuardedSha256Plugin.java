package dev.mpp.mysqlguard;

import com.mysql.cj.protocol.a.NativeConstants.StringSelfDataType;
import com.mysql.cj.protocol.a.NativePacketPayload;
import com.mysql.cj.protocol.a.authentication.Sha256PasswordPlugin;
import com.mysql.cj.util.StringUtils;
import java.util.Arrays;
import java.util.List;

/**
 * Replaces the driver's {@code sha256_password} plugin. This method has no challenge and transmits
 * the password itself, so it is used only with a verified server. MySQL also requests it for
 * nonexistent accounts to prevent account enumeration. Public because the driver instantiates it by
 * name.
 */
public final class GuardedSha256Plugin extends Sha256PasswordPlugin {
  @Override
  public boolean nextAuthenticationStep(
      NativePacketPayload fromServer, List<NativePacketPayload> toServer) {
    toServer.clear();
    toServer.add(new NativePacketPayload(passwordResponse(fromServer)));
    return true;
  }

  private byte[] passwordResponse(NativePacketPayload fromServer) {
    if (password == null || password.isEmpty()) {
      return new byte[1];
    }
    if (GuardedSocketFactory.CURRENT_SOCKET.get().canSendCleartextPassword()) {
      byte[] plain =
          StringUtils.getBytes(
              password,
              protocol.getServerSession().getCharsetSettings().getPasswordCharacterEncoding());
      return Arrays.copyOf(plain, plain.length + 1);
    }
    if (serverRSAPublicKeyFile.getValue() == null) {
      throw PasswordWithheldException.asDriverException(
          false, "the server requested the cleartext password");
    }
    seed = fromServer.readString(StringSelfDataType.STRING_TERM, null);
    return encryptPassword();
  }
}
