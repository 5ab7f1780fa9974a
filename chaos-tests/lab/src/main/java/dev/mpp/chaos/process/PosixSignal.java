package dev.mpp.chaos.process;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/** Sends signals directly with kill(2), which avoids the startup delay of a helper process. */
public enum PosixSignal {
  HUP(1),
  KILL(9),
  TERM(15),
  CONT(18),
  STOP(19);

  private static final MethodHandle SEND =
      libcFunction("kill", ValueLayout.JAVA_INT, ValueLayout.JAVA_INT);

  private final int number;

  PosixSignal(int number) {
    this.number = number;
  }

  /** A function of the C library that returns an int. */
  public static MethodHandle libcFunction(String name, ValueLayout... arguments) {
    Linker linker = Linker.nativeLinker();
    var signature = FunctionDescriptor.of(ValueLayout.JAVA_INT, arguments);
    return linker.downcallHandle(linker.defaultLookup().find(name).orElseThrow(), signature);
  }

  /** Sends the signal. Does nothing if the process does not exist. */
  public void send(long pid) {
    if (pid <= 1) {
      throw new IllegalArgumentException("refusing to signal pid " + pid);
    }
    try {
      int unused = (int) SEND.invokeExact((int) pid, number);
    } catch (Throwable e) {
      throw new IllegalStateException("kill(2) cannot be called", e);
    }
  }
}
