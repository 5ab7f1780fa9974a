/*
 * A model of the lease, the in-sync set, the dead-man switch and the failsafe permit. It checks the
 * design in docs/safety.md within the bounds below. It is not a proof of the code.
 *
 * The ACTIVE server W is at the home site. The replicas P and Q are at two other sites, and one of
 * them takes over. Spin tries every order of the steps. No step has to happen, so a node that is
 * frozen or has no quorum, and a message that is delayed or lost, need no steps of their own.
 *
 * Bounds and simplifications:
 *   - Time passes in ticks, without drift. A fence by the dead-man switch is never late.
 *   - The role leaves the home site once. Restarts, resumptions, reconnections and changes of the
 *     in-sync set or the record can happen any number of times.
 *   - The lease store is one consistent log (A2). One claim, one other proposal and one command to
 *     enable failsafe mode can be in flight. The remaining proposals are proposed and committed in
 *     one step, which is possible at any time in the epoch.
 *   - Polls are accurate, and a crash is a real crash (R25). Only the candidate can lose its relay
 *     log (R15), between its claim and the stop of its I/O thread.
 *   - An unknown replica stays connected, and acknowledges only heartbeats (A13).
 *   - Local promotions, planned restarts, pair mode, routing and GTIDs are not modelled. Neither is
 *     R31, which only delays a claim.
 *
 * FailsafeModelIT checks every variant. To check one, and to print its shortest counterexample:
 *   spin -a failsafe.pml && gcc -O1 -w -DBFS -DSAFETY -DNOREDUCE -o pan pan.c
 *   export VARIANT=103; ./pan -n; ./pan -r -S | sed '/^pan:/,$d'
 */

/* Variant 0 is the design, which must satisfy both properties. */
#define DESIGN 0

/* Variants 1xx break one rule or assumption each, and must lead to two writable servers. */
#define ATTACHED_REPLICA_IS_PERMIT 101 /* R28 */
#define PERMIT_COUNTS_FROM_ACK 102 /* R28 */
#define PROMOTION_WAITS_ONLY_FOR_LEASE 103 /* R29 */
#define ANY_REPLICAS_ACK_COUNTS 104 /* R28 */
#define COMPLETED_COMMIT_COUNTS 105 /* R28 */
#define RELEASE_REMOVES_RECORD 106 /* R28 */
#define FORCE_WITHOUT_CONFIRMATION 107 /* R29 */
#define ENABLE_BEFORE_RECORD 108 /* R28 */
#define ENABLE_WITHOUT_LOCK 109 /* R28 */
#define ENABLE_DURING_REMOVAL 110 /* R28 */
#define REMOVAL_WITHOUT_REVOCATION 111 /* R28 */
#define SHRINK_REMOVES_RECORD 112 /* R28 */
#define RESUME_REMOVES_RECORD 113 /* R30 */
#define NEW_CONNECTION_COUNTS 114 /* R28 */
#define ASYNC_HEARTBEAT_COUNTS 115 /* R28 */
#define HANDOVER_WITHOUT_FENCE 116 /* R28 */
#define LATE_HANDOVER_ACCEPTED 117 /* R28 */
#define PROMOTION_KEEPS_PERMIT 118 /* R28 */
#define REPLICA_NOT_STOPPED 119 /* R29 */
#define NO_WAIT_AFTER_REPLACEMENT 120 /* R29 */
#define NO_WAIT_AFTER_CONFIRMATION 121 /* R29 */
#define RESUME_AFTER_CLAIM 122 /* R30 */
#define EARLY_CLAIM 123 /* R2 */
#define LONG_LOCK 124 /* R4 */
#define STALE_RENEWAL 125 /* R6 */
#define EARLY_RELEASE 126 /* R7 */
#define BLIND_CLAIM 127 /* A2 */
#define ENABLE_BINDS_LATER_CONNECTION 128 /* R28 */
#define CLAIM_RECORDS_WRITER 129 /* R29 */
#define FENCE_BEFORE_CLAIM_COUNTS 130 /* R34 */

/* Variants 2xx break one rule each, and must lose an acknowledged commit. */
#define FALLBACK_BEFORE_SHRINK 201 /* in-sync set */
#define JOIN_BEFORE_CATCH_UP 202 /* in-sync set */
#define BLIND_CLAIM_LOSES_COMMIT 203 /* A2 */
#define CLAIM_WITHOUT_IN_SYNC 204 /* in-sync set */
#define REPLACEMENT_BEFORE_SHRINK 205 /* R19 */
#define CLAIM_RECORDS_WRITER_LOSES_COMMIT 206 /* R15 */
#define REMOTE_FENCE_RELEASES_COMMITS_EARLY 207 /* R34 */

/* Variants 3xx run the design, and must reach the named event. */
#define REACH_PROMOTION_WITH_RECORD 301
#define REACH_CONFIRMATION 302
#define REACH_HANDOVER 303
#define REACH_RESUME 304
#define REACH_PERMIT_ONLY_WRITE 305
#define REACH_FALLBACK_WITH_PERMIT 306
#define REACH_RELEASE_WITH_PERMIT 307
#define REACH_RECORD_REMOVAL 308
#define REACH_PROMOTION_AFTER_REMOTE_FENCE 309

/* Variants 4xx combine two commits of a change of site, and must satisfy both properties (R8). */
#define CLAIM_BEFORE_RELEASE_COMMITS 401
#define CLAIM_AFTER_HANDOVER_RECORDS_WRITER 402

/* Durations in ticks. As with the defaults (6 s, 4 s and 5 s), a permit outlasts the lock. */
#ifndef LEASE
#define LEASE 2
#define DEAD_MAN 1 /* from a refresh of the lock until the server has fenced itself */
#define PERMIT 2 /* from the start of a heartbeat until the server has fenced itself */
#endif

#define NONE 0
#define P 1
#define Q 2
#define OTHER(replica) (3 - replica)

mtype = {
  home, vacant, away,                               /* holder */
  noProposal, join, removal, release, handover,     /* proposal */
  disabled, bound, replaced,                        /* mode */
  noHeartbeat, sent, received,                      /* heartbeat */
  standby, claiming, claimed, prepared, permitExpired, recorded, promoted, confirmed /* stage */
};

short variant;

/* The lease store */
mtype holder = home;
bool serving = true;          /* the holder has confirmed its server */
byte leaseLeft = LEASE;
byte inSync = P;              /* the replica in the in-sync set */
byte record = NONE;           /* the replica that the failsafe record names */

/* The home site's node */
bool ownsEpoch = true;        /* false after a restart (R5) or a release */
mtype proposal = noProposal;
bool enableInFlight;
bool mayPromoteW;
byte assigned = P;            /* the semi-sync replica (R19) */

/* The server W */
bool writable = true, semiSync = true;
byte lockLeft = DEAD_MAN, permitLeft;
mtype mode = disabled;        /* the row in mpp.failsafe, and whether its connection still exists */
mtype heartbeat = noHeartbeat;
byte heartbeatLeft;           /* what remains of the permit that the heartbeat would give */
bool attached = true;         /* W has a dump thread for the assigned replica ... */
bool receiving = true;        /* ... and that replica still receives from it */
bool unknownReplica;

/* The site that takes over */
mtype stage = standby;
byte candidate = NONE;
bool forced, confirmedDown, replicaStopped;
bool relayLogLost;
bool fenceVerified;           /* the claimant has fenced W itself (R34) */
bool writerRecorded;          /* by the claim, in the variants that combine commits 2 and 3 */
bool handedOver;              /* the candidate had applied everything; tracked in variant 402 only */
byte sinceReceiptLeft;        /* R29's wait, from the replica's last receipt before it was stopped */
byte sinceStartLeft;          /* R29's wait, from the start of the promotion */

/* Known only to the checker: whether a replica lacks an acknowledged commit */
bool lacks[3];

#define IS(name) (variant == name)
#define REACHED(name, condition) assert(!(IS(name) && (condition)))
#define COUNT_DOWN(timer) timer = (timer > 0 -> timer - 1 : 0)

#define canAct (ownsEpoch && leaseLeft > 0)
#define inEpoch (ownsEpoch && holder == home)
#define clients (attached + unknownReplica)
#define receives(replica) (assigned == replica && receiving)
#define mayBeInSync (inSync != NONE || proposal == join)
#define claimRecordsWriter \
  (IS(CLAIM_RECORDS_WRITER) || IS(CLAIM_RECORDS_WRITER_LOSES_COMMIT) || handedOver)

/* To save states, the data of other replicas is not tracked: they catch up before they join. */
#define isTracked(replica) \
  (inSync == replica || (proposal == join && assigned == replica) \
   || (candidate == replica && !forced) || variant / 100 == 2)

/* What mpp.renew_permit checks before and after a heartbeat. */
#define connectionIsTrusted \
  ((semiSync || IS(ASYNC_HEARTBEAT_COUNTS)) \
   && (clients == 1 || IS(ANY_REPLICAS_ACK_COUNTS)) \
   && (mode == bound || IS(NEW_CONNECTION_COUNTS)))

/* The permit rows of WritabilityRule. W is read-only after a verified fence, and after a crash (A5). */
#define permitHasExpired \
  (record == NONE || !writable || fenceVerified || IS(PROMOTION_WAITS_ONLY_FOR_LEASE) \
   || (replicaStopped && sinceReceiptLeft == 0) \
   || (IS(REPLICA_NOT_STOPPED) && sinceStartLeft == 0) \
   || (inSync == OTHER(record) && (sinceStartLeft == 0 || IS(NO_WAIT_AFTER_REPLACEMENT))) \
   || (confirmedDown && (sinceStartLeft == 0 || IS(NO_WAIT_AFTER_CONFIRMATION))))

#define candidateWritable (stage == promoted || stage == confirmed)
#define splitBrain (writable && candidateWritable)
#define lostCommit (candidateWritable && !forced && lacks[candidate])

inline endHeartbeat() { heartbeat = noHeartbeat; heartbeatLeft = 0 }

inline revokePermit() { mode = disabled; permitLeft = 0; endHeartbeat() }

/* A read-only server has no use for its permit, and a promotion deletes it. Doing so now saves states. */
inline fence() {
  writable = false; lockLeft = 0;
  if
  :: !IS(PROMOTION_KEEPS_PERMIT) -> revokePermit()
  :: else
  fi
}

/* An earlier permit is left to run out, which covers the time that the fence takes. */
inline completeHeartbeat(counts) {
  if
  :: !connectionIsTrusted -> mode = disabled
  :: connectionIsTrusted && counts ->
       permitLeft = (IS(PERMIT_COUNTS_FROM_ACK) -> PERMIT : heartbeatLeft)
  :: else
  fi;
  endHeartbeat()
}

inline closeConnection() {
  /* mpp.set_failsafe refuses any connection other than the one that the node has verified. */
  enableInFlight = enableInFlight && IS(ENABLE_BINDS_LATER_CONNECTION);
  mode = (attached && mode == bound -> replaced : mode);
  attached = false; receiving = false
}

/* A claim is a compare-and-set, which fails if the entry has changed since it was proposed. */
inline refuseClaim() {
  if
  :: stage == claiming && !IS(BLIND_CLAIM) && !IS(BLIND_CLAIM_LOSES_COMMIT) -> stage = standby; candidate = NONE
  :: else
  fi
}

inline startEpoch(site) {
  holder = site; proposal = noProposal; mayPromoteW = false;
  handedOver = handedOver && site != home
}

inline vacate() { startEpoch(vacant); serving = false; ownsEpoch = false; leaseLeft = 0 }

inline commitClaim() {
  writerRecorded = writerRecorded || (claimRecordsWriter && !forced);
  startEpoch(away); serving = false; stage = claimed; sinceStartLeft = PERMIT;
  ownsEpoch = ownsEpoch && (leaseLeft > 0 || IS(STALE_RENEWAL))
}

inline stopReplica(replica) {
  receiving = receiving && assigned != replica;
  replicaStopped = replicaStopped || record == replica
}

inline forgetEvidence() {
  confirmedDown = false; replicaStopped = false; fenceVerified = false; sinceStartLeft = 0
}

c_decl { extern char *getenv(const char *); }

active proctype deployment() {
  c_code { now.variant = getenv("VARIANT") ? atoi(getenv("VARIANT")) : 0; };
  do
  /* ---- The properties ---- */
  :: d_step { splitBrain && (variant < 200 || variant > 400) -> assert(!splitBrain) }
  :: d_step { lostCommit && (IS(DESIGN) || variant / 100 == 2 || variant > 400) ->
       assert(!lostCommit) }

  /* ---- Time and the dead-man switch ---- */
  :: d_step { printf("a tick passes\n");
       COUNT_DOWN(leaseLeft); COUNT_DOWN(lockLeft); COUNT_DOWN(permitLeft);
       COUNT_DOWN(heartbeatLeft); COUNT_DOWN(sinceReceiptLeft); COUNT_DOWN(sinceStartLeft);
       if
       :: writable && lockLeft == 0 && permitLeft == 0 &&
            !(IS(ATTACHED_REPLICA_IS_PERMIT) && mode == bound && attached) ->
            printf("the dead-man switch fences W\n"); fence()
       :: else
       fi }
  :: d_step { writable -> printf("W is fenced or restarts read-only\n"); fence() }

  /* ---- Clients. A commit counts as acknowledged as soon as its ACK is on the way. ---- */
  :: d_step { writable && (receiving || !semiSync) -> printf("a client commits on W\n");
       REACHED(REACH_PERMIT_ONLY_WRITE, leaseLeft == 0 && lockLeft == 0);
       lacks[OTHER(assigned)] = isTracked(OTHER(assigned));
       lacks[assigned] = lacks[assigned] || (!semiSync && isTracked(assigned)) }

  /* ---- Replication connections ---- */
  :: d_step { receiving -> printf("the replica stops receiving, unnoticed by W\n");
       receiving = false }
  :: d_step { attached && !receiving -> printf("W closes the dump thread\n"); closeConnection() }
  :: d_step { !receiving && (assigned != candidate || stage == claiming || stage == claimed) &&
         !(confirmedDown && assigned == record) ->
       printf("the assigned replica connects\n");
       closeConnection(); attached = true; receiving = true }
  :: d_step { writable && !unknownReplica ->
       printf("an unknown semi-sync replica connects\n"); unknownReplica = true }

  /* ---- Heartbeats (R28) ---- */
  :: d_step { writable && mode != disabled && heartbeat == noHeartbeat &&
         (lockLeft > 0 || permitLeft > 0) ->
       if
       :: connectionIsTrusted ->
            printf("W commits a heartbeat\n"); heartbeat = sent; heartbeatLeft = PERMIT
       :: else -> printf("W ends failsafe mode\n"); mode = disabled
       fi }
  :: d_step { heartbeat == sent && receiving -> printf("the replica receives the heartbeat\n");
       heartbeat = received;
       sinceReceiptLeft = (assigned == record && !replicaStopped -> PERMIT : sinceReceiptLeft) }
  :: d_step { heartbeat == received -> printf("the replica's ACK arrives\n");
       completeHeartbeat(true) }
  :: d_step { heartbeat == sent && unknownReplica -> printf("the unknown replica's ACK arrives\n");
       completeHeartbeat(true) }
  :: d_step { heartbeat == sent -> printf("the heartbeat completes without an ACK\n");
       completeHeartbeat((IS(COMPLETED_COMMIT_COUNTS) || (IS(ASYNC_HEARTBEAT_COUNTS) && !semiSync))) }

  /* ---- The home site: lease and lock. A renewal without delay gives the longest lease (R1). ---- */
  :: d_step { inEpoch || (ownsEpoch && IS(STALE_RENEWAL)) -> printf("commit: Renew\n");
       leaseLeft = LEASE; refuseClaim() }
  :: d_step { canAct && (leaseLeft >= DEAD_MAN || IS(LONG_LOCK)) ->
       printf("the node refreshes the dead-man lock\n");
       lockLeft = (IS(LONG_LOCK) -> leaseLeft + 1 : DEAD_MAN) }
  :: d_step { ownsEpoch -> printf("the home node restarts\n");
       ownsEpoch = false; mayPromoteW = false }
  /* The poll that showed a valid permit may be outdated, so the step does not require a permit. */
  :: d_step { leaseLeft == 0 && record != NONE &&
         ((holder == home && serving) || IS(RESUME_AFTER_CLAIM)) ->
       printf("commit: ResumeFromFailsafe\n");
       REACHED(REACH_RESUME, writable && !ownsEpoch);
       startEpoch(home); ownsEpoch = true; leaseLeft = LEASE; refuseClaim();
       record = (IS(RESUME_REMOVES_RECORD) -> NONE : record) }

  /* ---- The home site: promoting W again ---- */
  :: d_step { leaseLeft == 0 && holder != away && !writable -> printf("commit: Claim (home)\n");
       startEpoch(home); serving = false; ownsEpoch = true; leaseLeft = LEASE; refuseClaim() }
  :: d_step { inEpoch && !writable && !enableInFlight -> printf("commit: SetInSyncSites with W\n");
       inSync = NONE; record = NONE; mayPromoteW = true; refuseClaim();
       proposal = (IS(LATE_HANDOVER_ACCEPTED) -> proposal : noProposal) }
  :: d_step { mayPromoteW && lockLeft > 0 -> printf("the node promotes and confirms W\n");
       mayPromoteW = false; writable = true; serving = true }

  /* ---- The home site: the in-sync set. None of these steps revokes the permit first. ---- */
  :: d_step { inEpoch && inSync != NONE -> printf("commit: SetInSyncSites without the replica\n");
       inSync = NONE; refuseClaim();
       record = (IS(SHRINK_REMOVES_RECORD) -> NONE : record) }
  :: d_step { canAct && semiSync && (!mayBeInSync || IS(FALLBACK_BEFORE_SHRINK)) ->
       printf("the node turns semi-sync off\n");
       REACHED(REACH_FALLBACK_WITH_PERMIT, writable && permitLeft > 0);
       semiSync = false }
  :: d_step { canAct && !semiSync -> printf("the node turns semi-sync on\n"); semiSync = true }
  :: d_step { canAct && (!mayBeInSync || IS(REPLACEMENT_BEFORE_SHRINK)) ->
       printf("the node kills the connection and assigns the other replica\n");
       closeConnection(); assigned = OTHER(assigned) }
  :: d_step { canAct && writable && proposal == noProposal && inSync == NONE &&
         semiSync && receiving && clients == 1 ->
       printf("the replica catches up, and the node proposes to add it\n");
       lacks[assigned] = lacks[assigned] && IS(JOIN_BEFORE_CATCH_UP); proposal = join }
  :: d_step { proposal == join -> printf("commit: SetInSyncSites with the replica\n");
       proposal = noProposal; inSync = assigned; refuseClaim() }
  :: d_step { proposal != noProposal -> printf("the proposal is lost, or overtaken and refused\n");
       proposal = noProposal }

  /* ---- The home site: the record (FailsafeController) ---- */
  :: d_step { inEpoch && record == NONE && inSync != NONE -> printf("commit: SetFailsafe\n");
       record = inSync }
  :: d_step { canAct && writable && !enableInFlight && mode == disabled &&
         inSync == assigned && attached && clients == 1 &&
         (record == inSync || IS(ENABLE_BEFORE_RECORD)) &&
         (proposal != removal || IS(ENABLE_DURING_REMOVAL)) ->
       printf("the node sends mpp.set_failsafe\n"); enableInFlight = true }
  :: d_step { enableInFlight && (lockLeft > 0 || IS(ENABLE_WITHOUT_LOCK)) &&
         writable && semiSync && clients == 1 ->
       printf("W enables failsafe mode for its current connection\n");
       enableInFlight = false; endHeartbeat(); mode = bound }
  :: d_step { enableInFlight -> printf("mpp.set_failsafe fails\n"); enableInFlight = false }
  /* Both commands run in the session that holds the lock, so the revocation comes last. */
  :: d_step { canAct && lockLeft > 0 && record != NONE && proposal == noProposal &&
         (!enableInFlight || IS(ENABLE_WITHOUT_LOCK)) ->
       printf("the node revokes the permit and proposes to remove the record\n");
       proposal = removal;
       if
       :: !IS(REMOVAL_WITHOUT_REVOCATION) -> revokePermit()
       :: else
       fi }
  :: d_step { proposal == removal -> printf("commit: SetFailsafe without a grant\n");
       REACHED(REACH_RECORD_REMOVAL, writable);
       proposal = noProposal; record = NONE }

  /* ---- A change of site, commit 1 of 4: release or handover. An expired lease needs neither. ---- */
  :: d_step { inEpoch && proposal == noProposal && (!writable || lockLeft == 0 || IS(EARLY_RELEASE)) ->
       printf("the node proposes a release\n");
       proposal = release; ownsEpoch = false; mayPromoteW = false }
  :: d_step { proposal == release -> printf("commit: Release\n");
       REACHED(REACH_RELEASE_WITH_PERMIT, writable);
       vacate(); record = (IS(RELEASE_REMOVES_RECORD) -> NONE : record) }
  :: d_step { canAct && proposal == noProposal && !mayPromoteW &&
         (!writable || IS(HANDOVER_WITHOUT_FENCE)) ->
       printf("the node proposes a handover\n"); proposal = handover }
  :: d_step { proposal == handover && holder == home -> printf("commit: Handover\n");
       REACHED(REACH_HANDOVER, record != NONE);
       vacate(); record = NONE; handedOver = IS(CLAIM_AFTER_HANDOVER_RECORDS_WRITER) }

  /* ---- Commit 2 of 4: the claim ---- */
  :: d_step { stage == standby &&
         (leaseLeft == 0 || IS(EARLY_CLAIM) ||
          (IS(CLAIM_BEFORE_RELEASE_COMMITS) && (proposal == release || proposal == handover))) &&
         (inSync != NONE || IS(CLAIM_WITHOUT_IN_SYNC)) ->
       printf("the in-sync site proposes a claim\n");
       stage = claiming; candidate = (inSync != NONE -> inSync : assigned) }
  :: d_step { stage == claiming -> printf("commit: Claim\n"); commitClaim() }
  :: d_step { stage == standby && leaseLeft == 0 -> printf("commit: Claim, forced at P\n");
       candidate = P; forced = true; commitClaim() }
  :: d_step { stage == standby && leaseLeft == 0 -> printf("commit: Claim, forced at Q\n");
       candidate = Q; forced = true; commitClaim() }

  /* ---- The new holder fences W (R34). Later fences are the step in which W is fenced. ---- */
  :: d_step { !fenceVerified && record != NONE &&
         (stage == claimed || (stage == standby && IS(FENCE_BEFORE_CLAIM_COUNTS))) ->
       printf("the claimant fences W while the replica keeps receiving\n");
       fence(); fenceVerified = true }
  /* The fence may disable semi-sync only once no client can commit, which counts as read-only here. */
  :: d_step { holder == away && semiSync && (!writable || IS(REMOTE_FENCE_RELEASES_COMMITS_EARLY)) ->
       printf("the claimant's fence turns semi-sync off\n"); semiSync = false }

  /* ---- The wait for the permit (R29) ---- */
  :: d_step { stage == claimed && forced && record == OTHER(candidate) && !confirmedDown &&
         (!receives(record) || IS(FORCE_WITHOUT_CONFIRMATION)) ->
       printf("the operator confirms that the unreachable replica is down\n");
       confirmedDown = true; sinceStartLeft = PERMIT }
  :: d_step { stage == claimed && !forced && !handedOver && !relayLogLost ->
       printf("the candidate restarts and discards unapplied commits\n");
       relayLogLost = true; lacks[candidate] = true }
  /* The recorded writer counts as having executed every acknowledged commit (R15). */
  :: d_step { stage == claimed && (!relayLogLost || forced || writerRecorded) ->
       printf("the candidate stops its I/O thread\n");
       stopReplica(candidate); stage = prepared }
  :: d_step { stage == prepared && record != NONE && !replicaStopped ->
       printf("the record's replica stops its I/O thread\n"); stopReplica(record) }
  :: d_step { stage == prepared && permitHasExpired -> printf("the permit counts as expired\n");
       REACHED(REACH_PROMOTION_WITH_RECORD, record != NONE && !forced);
       REACHED(REACH_PROMOTION_AFTER_REMOTE_FENCE, fenceVerified && sinceReceiptLeft > 0);
       stage = permitExpired; forgetEvidence() }
  :: d_step { stage == claimed || stage == prepared || stage == permitExpired || stage == recorded ->
       printf("the claimant's node restarts\n");
       stage = standby; candidate = NONE; forced = false; forgetEvidence();
       /* Recording the writer removes the record, which only the previous process remembered. */
       record = (writerRecorded -> NONE : record) }

  /* ---- Commit 3 of 4: the in-sync set and the new writer ---- */
  :: d_step { stage == permitExpired -> printf("commit: SetInSyncSites with the candidate\n");
       inSync = candidate; record = NONE; stage = recorded; relayLogLost = false;
       lacks[candidate] = lacks[candidate] && !forced /* the operator has accepted the loss */ }
  :: d_step { stage == recorded -> printf("the candidate becomes writable\n"); stage = promoted }

  /* ---- Commit 4 of 4: the confirmation, which only routing depends on (R9) ---- */
  :: d_step { stage == promoted -> printf("commit: ConfirmActive\n");
       REACHED(REACH_CONFIRMATION, !forced);
       serving = true; stage = confirmed }
  od
}
