package dev.mpp.node.leasestore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.io.CorruptedFileException;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.FileUtils;

/**
 * Validates and initializes a member's directory. {@code raft/<group>/…} belongs to Ratis, and the
 * marker file {@code member} identifies the owner.
 *
 * <p>A voter that has lost its log but still votes can undo committed entries. The marker is
 * therefore written after formatting and before the first vote or acknowledgement, and from then on
 * the log must be intact:
 *
 * <pre>
 * Marker   Raft directory   Bootstrap   Action
 * present  formatted        any         recover
 * present  missing          any         refuse: the log was lost
 * present  truncated        any         refuse: the end of the log was lost
 * foreign  any              any         refuse: belongs to another node
 * absent   log or votes     any         refuse: marker deleted, or another program's log
 * absent   none or partial  yes         wipe (it never participated) and format
 * absent   none or partial  no          refuse: the voter may have forgotten its votes
 * absent   none or partial  join        wipe and format under a new member ID
 * </pre>
 *
 * <p>A non-voter has no votes to forget and always formats empty storage.
 *
 * <p>A joining storage gets a new ID ({@link RaftMemberIds}) and votes only after the others have
 * added that ID. The votes of a lost storage and its replacement therefore never both count.
 */
public final class RaftStorageDirectory {

  private static final int MARKER_FORMAT = 1;
  private static final Pattern FORMAT_LINE = Pattern.compile("format (\\d{1,9})\n");
  private static final String MEMBER_LINE_PREFIX = "member ";

  private final LeaseStoreConfig config;
  private final UUID groupId;
  private final Path groupDirectory;
  private final Path metadataFile;
  private final Path markerFile;
  private final Path appliedIndexFile;
  private RaftPeerId memberId;

  /**
   * The applied index recorded by earlier runs. It is preserved because this run applies nothing
   * without a majority.
   */
  private volatile long previouslyAppliedIndex = -1;

  public RaftStorageDirectory(LeaseStoreConfig config, UUID groupId) {
    this.config = config;
    this.groupId = groupId;
    this.groupDirectory = raftDirectory().resolve(groupId.toString());
    this.metadataFile = groupDirectory.resolve("current").resolve("raft-meta");
    this.appliedIndexFile = groupDirectory.resolve("applied");
    this.markerFile = config.storageDirectory().resolve("member");
    this.memberId = RaftMemberIds.initialId(config.localMember());
  }

  /** Returns the directory in which Ratis keeps its groups. */
  public Path raftDirectory() {
    return config.storageDirectory().resolve("raft");
  }

  /**
   * Validates the directory according to the table in the class comment.
   *
   * @return true to recover, false to format
   * @throws LeaseStoreStartException if the directory must not be used
   */
  public boolean prepare() {
    try {
      if (validateExisting()) {
        return true;
      }
      if (!config.bootstrap() && !config.join() && config.localMember().isVoter()) {
        throw new LeaseStoreStartException(
            ("%s has no lease store in %s. Check that the correct disk is mounted and"
                    + " that data-dir has not changed, for example after adding a second instance."
                    + " For a new deployment, start every node once with --bootstrap. NEVER"
                    + " bootstrap a node of an existing deployment: a node without its log can"
                    + " undo committed decisions. %s")
                .formatted(
                    config.localMemberName(),
                    config.storageDirectory(),
                    rejoinInstructions(config)));
      }
      FileUtils.deleteFully(groupDirectory);
      Files.createDirectories(raftDirectory());
      if (config.join() && config.localMember().isVoter()) {
        memberId = RaftMemberIds.newReplacementId(config.localMember().site());
      }
      return false;
    } catch (IOException e) {
      throw new LeaseStoreStartException(
          "cannot use the lease store directory %s: %s".formatted(config.storageDirectory(), e), e);
    }
  }

  /**
   * Applies the rows of the table that concern existing data. Changes nothing.
   *
   * @return whether there is a storage to recover
   * @throws LeaseStoreStartException if the directory must not be used
   */
  public boolean validateExisting() throws IOException {
    requireMode(config.storageDirectory(), true);
    refuseForeignGroups();
    if (Files.exists(markerFile)) {
      readMarker();
      if (!Files.isRegularFile(metadataFile)) {
        throw new LeaseStoreStartException(
            "%s shows that %s was a voting node, but its log under %s is gone. %s"
                .formatted(
                    markerFile,
                    config.localMemberName(),
                    groupDirectory,
                    rejoinInstructions(config)));
      }
      return true;
    }
    if (hasLog()) {
      throw new LeaseStoreStartException(
          ("%s contains a Raft log, but %s is missing: the file was deleted or the"
                  + " directory was only partly copied. Restore the file from the original directory. %s")
              .formatted(groupDirectory, markerFile, rejoinInstructions(config)));
    }
    return false;
  }

  /** Returns the directory of this deployment's Raft group. */
  public Path groupDirectory() {
    return groupDirectory;
  }

  /** Returns the file with the term and vote. */
  public Path metadataFile() {
    return metadataFile;
  }

  /** Returns the instructions for replacing this member's lost storage. */
  public static String rejoinInstructions(LeaseStoreConfig config) {
    return "If the data is lost, " + replacementSteps(config, "disk lost");
  }

  /**
   * Returns the steps that replace this member's storage, starting in lower case.
   *
   * @param reason the reason to suggest for the journal
   */
  public static String replacementSteps(LeaseStoreConfig config, String reason) {
    return ("move %s away if it exists, start this node once with"
            + " --join (packaged installation: echo MPP_ONCE=--join > /run/mpp.once;"
            + " systemctl restart mpp), and run at the ACTIVE site: mpp node replace %s"
            + " --reason \"%s\". Without a quorum of intact nodes, bootstrap a new lease store on all"
            + " nodes instead: docs/runbooks/permanent-quorum-loss.md.")
        .formatted(config.storageDirectory(), config.localMemberName(), reason);
  }

  /** Returns the ID under which this storage votes. Valid after {@link #prepare}. */
  public RaftPeerId memberId() {
    return memberId;
  }

  /** Returns whether this storage joined under a new ID and votes only after being added. */
  public boolean isReplacement() {
    return !memberId.equals(RaftMemberIds.initialId(config.localMember()));
  }

  /**
   * Records a lower bound for the log's length, because Ratis accepts an emptied log as complete.
   * Writing a new file also tests what every vote needs. The file is not synced, since a stale or
   * lost value only weakens the check.
   */
  public void recordAppliedIndex(long index) throws IOException {
    Path tempFile =
        Files.writeString(
            appliedIndexFile.resolveSibling("applied.tmp"),
            Math.max(index, previouslyAppliedIndex) + "\n");
    Files.move(tempFile, appliedIndexFile, StandardCopyOption.ATOMIC_MOVE);
  }

  /**
   * Checks for a truncated log, and syncs a new storage and then its marker. Must be called before
   * this member votes.
   *
   * @param lastLogIndex the index of the last entry in the log or snapshot
   * @throws IOException if an earlier run applied a later entry
   */
  public void verifyAndMarkInUse(long lastLogIndex) throws IOException {
    previouslyAppliedIndex = readAppliedIndex();
    requireLogReaches(previouslyAppliedIndex, lastLogIndex);
    if (Files.exists(markerFile)) {
      return;
    }
    syncTree(raftDirectory());
    replaceDurably(markerFile, markerContent().getBytes(UTF_8));
  }

  /** Returns the index that {@link #recordAppliedIndex} last stored, or -1 if it is unknown. */
  public long readAppliedIndex() throws IOException {
    String text =
        Files.exists(appliedIndexFile)
            ? new String(Files.readAllBytes(appliedIndexFile), UTF_8)
            : "";
    return text.matches("\\d{1,18}\n") ? Long.parseLong(text.strip()) : -1;
  }

  /** Throws if the log ends before an entry that was applied. */
  public void requireLogReaches(long appliedIndex, long lastLogIndex) throws IOException {
    if (appliedIndex > lastLogIndex) {
      throw new CorruptedFileException(
          groupDirectory.toFile(),
          "the log ends at entry " + lastLogIndex + ", but previously reached " + appliedIndex);
    }
  }

  /**
   * Returns the text of the file that identifies the deployment, Raft group and member that own
   * this directory.
   */
  private String markerContent() {
    return "format %d\ndeployment %s\ngroup %s\nsite %s\n"
            .formatted(MARKER_FORMAT, config.deployment(), groupId, config.localMemberName())
        + (isReplacement() ? MEMBER_LINE_PREFIX + memberId + "\n" : "");
  }

  /** Reads the member ID from the marker and rejects another member's storage. */
  private void readMarker() throws IOException {
    String found = new String(Files.readAllBytes(markerFile), UTF_8);
    Matcher format = FORMAT_LINE.matcher(found);
    if (format.lookingAt() && Integer.parseInt(format.group(1)) > MARKER_FORMAT) {
      throw LeaseStoreStartException.writtenByNewerVersion(
          markerFile,
          "format %s; this version reads format %d".formatted(format.group(1), MARKER_FORMAT));
    }
    Optional<String> memberLine =
        found.lines().filter(line -> line.startsWith(MEMBER_LINE_PREFIX)).findFirst();
    memberId =
        memberLine
            .map(line -> RaftPeerId.valueOf(line.substring(MEMBER_LINE_PREFIX.length())))
            .orElse(memberId);
    if (!found.equals(markerContent())
        || !RaftMemberIds.siteOf(memberId).equals(config.localMember().site())) {
      throw new LeaseStoreStartException(
          "%s belongs to another node (it says \"%s\", expected \"%s\"). Configure this node's own storage directory; never share or copy one. %s"
              .formatted(
                  config.storageDirectory(),
                  oneLine(found),
                  oneLine(markerContent()),
                  rejoinInstructions(config)));
    }
  }

  private static String oneLine(String text) {
    return text.strip().replace("\n", ", ");
  }

  private void refuseForeignGroups() throws IOException {
    if (!Files.isDirectory(raftDirectory())) {
      return;
    }
    try (Stream<Path> entries = Files.list(raftDirectory())) {

      Stream<String> names = entries.map(path -> path.getFileName().toString());
      List<String> foreign =
          names.filter(name -> !name.equals(groupId.toString())).sorted().toList();
      if (!foreign.isEmpty()) {
        throw new LeaseStoreStartException(
            ("%s contains the lease store of another deployment (%s; \"%s\" is %s)."
                    + " Correct the deployment name or data-dir.")
                .formatted(
                    raftDirectory(), String.join(", ", foreign), config.deployment(), groupId));
      }
    }
  }

  /**
   * Returns whether there are entries, a snapshot, or a term above 0, which means that the member
   * may have voted.
   */
  private boolean hasLog() throws IOException {
    if (!Files.isDirectory(groupDirectory)) {
      return false;
    }
    String terms = Files.isRegularFile(metadataFile) ? Files.readString(metadataFile) : "";
    if (terms
        .lines()
        .anyMatch(line -> line.startsWith("term=") && !line.strip().equals("term=0"))) {
      return true;
    }
    try (Stream<Path> tree = Files.walk(groupDirectory)) {
      return tree.map(path -> path.getFileName().toString())
          .anyMatch(name -> name.startsWith("log_") || name.startsWith("snapshot."));
    }
  }

  /**
   * Rejects a directory that was used in a different mode.
   *
   * @param quorum true for quorum mode, false for pair or solo mode
   * @throws LeaseStoreStartException if the modes differ
   */
  public static void requireMode(Path directory, boolean quorum) {
    Stream<String> otherModeFiles =
        quorum ? Stream.of(PairStorage.FILE) : Stream.of("raft", "member");
    if (otherModeFiles.map(directory::resolve).anyMatch(Files::exists)) {
      throw new LeaseStoreStartException(
          ("%s contains a lease store created in %s mode. To rejoin a site that"
                  + " continued alone, move only this directory away and start with --bootstrap."
                  + " Otherwise, changing the mode requires a new lease store at all sites and"
                  + " interrupts writes: see docs/runbooks/permanent-quorum-loss.md")
              .formatted(directory, quorum ? "pair or solo" : "quorum"));
    }
  }

  /** Returns whether a lease store of any mode has been created in the directory. */
  public static boolean hasLeaseStore(Path directory) {
    return Stream.of("member", PairStorage.FILE).map(directory::resolve).anyMatch(Files::exists);
  }

  /** Writes and syncs the file, and returns its path. */
  public static Path writeAndSync(Path file, byte[] content) throws IOException {
    try (FileChannel channel = FileChannel.open(file, CREATE, WRITE, TRUNCATE_EXISTING)) {
      Channels.newOutputStream(channel).write(content);
      channel.force(true);
    }
    return file;
  }

  /** Replaces a file, so that a power failure leaves either the old or the new content. */
  public static void replaceAtomically(Path file, byte[] content) throws IOException {
    Path tmp = writeAndSync(file.resolveSibling(file.getFileName() + ".tmp"), content);
    Files.move(tmp, file, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Like {@link #replaceAtomically}, but returns only when the new content is durable. */
  public static void replaceDurably(Path file, byte[] content) throws IOException {
    replaceAtomically(file, content);
    sync(file.resolveSibling("."));
  }

  /** Renames a file atomically within its directory and syncs the directory. */
  public static void renameAndSync(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    sync(to.resolveSibling("."));
  }

  /** Forces the file or directory to disk. */
  public static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }

  /** Forces the directory and everything in it to disk. */
  public static void syncTree(Path directory) throws IOException {
    try (Stream<Path> tree = Files.walk(directory)) {
      for (Path path : tree.toList()) {
        sync(path);
      }
    }
  }
}
