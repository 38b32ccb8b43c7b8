package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.ALL_API_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.ALL_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.ALL_VOLUMES_IN_USE_ARE_MONITORED;
import static io.github.csihealth.testkit.contract.ContractRule.ANY_VOLUME_HANDLE_IS_SUPPORTED;
import static io.github.csihealth.testkit.contract.ContractRule.API_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.BINDINGS_ARE_MATCHED_BY_UID;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVER_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.DROPPED_WRITES_SLOW_DOWN;
import static io.github.csihealth.testkit.contract.ContractRule.EMPTY_RESPONSES_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.ENDLESS_LISTS_ARE_ABANDONED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_READS_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_WRITES_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILURES_BLOCK_NO_OTHER_VOLUME;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_API_REQUESTS_TIME_OUT;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_RPCS_TIME_OUT;
import static io.github.csihealth.testkit.contract.ContractRule.LATE_BINDINGS_ARE_FOLLOWED;
import static io.github.csihealth.testkit.contract.ContractRule.NAMESPACES_ARE_DISTINCT;
import static io.github.csihealth.testkit.contract.ContractRule.NEW_MESSAGES_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.ONE_ABSENCE_IS_NO_RECOVERY;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_THE_BOUND_PVC_GETS_HEALTH;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.ORDER_IS_NO_CHANGE;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_OBJECTS_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_NEEDS_NO_GET;
import static io.github.csihealth.testkit.contract.ContractRule.RECREATED_PVCS_GET_THEIR_OWN_HEALTH;
import static io.github.csihealth.testkit.contract.ContractRule.REPEATED_ENTRIES_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_NOT_DELAYED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_REPLACE_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.SHARED_VOLUMES_REACH_EACH_PVC;
import static io.github.csihealth.testkit.contract.ContractRule.STORED_HEALTH_IS_THE_BASELINE;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_IS_NOT_HEALTHY;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_STATUSES_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.WATCHES_ARE_RESUMED;

/** The bugs that a {@link PlainController} can have, each with the rule that must find it. */
enum ControllerBug {
  /** Polls, but writes nothing. */
  NEVER_WRITES(REPORTS_ARE_STORED),
  /** Adds the reported conditions to the stored ones. */
  MERGES(REPORTS_REPLACE_CONDITIONS),
  /** Sends a strategic merge patch instead of a JSON merge patch. */
  PATCHES_STRATEGICALLY(REPORTS_REPLACE_CONDITIONS),
  /** Keeps only one condition for each status. */
  KEYS_BY_STATUS(REPORTS_ARE_STORED),
  /** Writes no recovery. */
  NEVER_CLEARS(RECOVERY_CLEARS_CONDITIONS),
  /** Writes in each poll, even if nothing has changed. */
  ALWAYS_WRITES(UNCHANGED_HEALTH_IS_NOT_WRITTEN),
  /** Takes a new order of the conditions for a change. */
  COMPARES_ORDER(ORDER_IS_NO_CHANGE),
  /** Never moves a stored transition time. */
  KEEPS_TIME(TRANSITIONS_MOVE_THE_TIME),
  /** Moves the transition time with each write. */
  RESETS_TIME(ONLY_TRANSITIONS_MOVE_THE_TIME),
  /** Ends the poll if Get fails for one volume. */
  STOPS_AT_FAILED_GET(FAILURES_BLOCK_NO_OTHER_VOLUME),
  /** Ends the poll if the write of one PVC fails. */
  STOPS_AT_FAILED_WRITE(FAILURES_BLOCK_NO_OTHER_VOLUME),
  /** Ends the poll at a volume that has only unknown statuses. */
  STOPS_AT_UNKNOWN(FAILURES_BLOCK_NO_OTHER_VOLUME),
  /** Writes nothing for ten minutes after a poll with a write. */
  PAUSES_AFTER_A_WRITE(REPORTS_ARE_NOT_DELAYED),
  /** Does not write if only a message has changed. */
  IGNORES_MESSAGES(NEW_MESSAGES_ARE_STORED),
  /** Takes an error on the first page for an empty list. */
  ERROR_IS_EMPTY(FAILED_RPCS_CLEAR_NOTHING),
  /** Calls Get for an unlisted volume, and takes NOT_FOUND for healthy. */
  CONFIRMS_AN_ABSENCE_BY_NOT_FOUND(FAILED_RPCS_CLEAR_NOTHING),
  /** Takes an error on a later page, other than ABORTED, for the end of the list. */
  USES_PARTIAL_LIST(FAILED_RPCS_CLEAR_NOTHING),
  /** Retries a failed list once, and takes an error in the retry for the end of the list. */
  USES_PARTIAL_LIST_OF_A_RETRY(FAILED_RPCS_CLEAR_NOTHING),
  /** Takes DEADLINE_EXCEEDED for the end of the list. */
  A_TIMEOUT_IS_THE_END(FAILED_RPCS_CLEAR_NOTHING),
  /** Takes an empty page for the end of the list. */
  STOPS_AT_EMPTY_PAGE(ALL_PAGES_ARE_READ),
  /** Takes a volume for healthy as soon as one list omits it. */
  CLEARS_AT_ONCE(ONE_ABSENCE_IS_NO_RECOVERY),
  /** Does not reset a volume's absences when a list has it again. */
  ADDS_UP_ABSENCES(ONE_ABSENCE_IS_NO_RECOVERY),
  /** Needs only one absence if the list has other volumes. */
  TRUSTS_A_LIST_WITH_ENTRIES(ONE_ABSENCE_IS_NO_RECOVERY),
  /** Takes an unlisted volume for healthy if Get returns anything, even a fault. */
  ANY_GET_IS_A_RECOVERY(ONE_ABSENCE_IS_NO_RECOVERY),
  /** Calls Get for an unlisted volume, and takes UNIMPLEMENTED for healthy. */
  UNIMPLEMENTED_GET_IS_A_RECOVERY(ONE_ABSENCE_IS_NO_RECOVERY),
  /** Counts the lists in a row that lose a volume, whichever it is. */
  COUNTS_ALL_VOLUMES_TOGETHER(ONE_ABSENCE_IS_NO_RECOVERY),
  /** Counts one absence twice if two PVCs share the volume. */
  COUNTS_ONCE_PER_PVC(ONE_ABSENCE_IS_NO_RECOVERY),
  /** Needs only one absence in its first list. */
  STARTS_WITH_ONE_ABSENCE(ONE_ABSENCE_IS_NO_RECOVERY),
  /** Counts a failed list as an absence of the volumes that it last saw. */
  A_FAILED_LIST_IS_AN_ABSENCE(FAILED_RPCS_CLEAR_NOTHING),
  /** Counts absences only in empty lists. */
  CLEARS_ONLY_IF_ALL_RECOVER(RECOVERY_CLEARS_CONDITIONS),
  /** Needs Get to confirm an absence, which is correct by the KEP. */
  CONFIRMS_ONLY_BY_GET(RECOVERY_NEEDS_NO_GET),
  /** Lists even if the driver does not offer that. */
  ONLY_LISTS(DRIVERS_WITHOUT_LIST_ARE_POLLED),
  /** Takes a report with only unknown statuses for healthy. */
  DROPS_UNKNOWN(UNKNOWN_IS_NOT_HEALTHY),
  /** Writes conditions with the status Unknown. */
  WRITES_UNKNOWN(UNKNOWN_STATUSES_ARE_TOLERATED),
  /** Also handles the PVs of other drivers. */
  IGNORES_DRIVER(ONLY_THE_BOUND_PVC_GETS_HEALTH),
  /** Matches a PV's claimRef by namespace and name instead of by UID. */
  JOINS_BY_NAME(RECREATED_PVCS_GET_THEIR_OWN_HEALTH),
  /** Does not send the same conditions again, even if their write has failed. */
  WRITES_ONCE(FAILED_WRITES_ARE_RETRIED),
  /** Sends the whole status of the PVC, as it has read it. */
  SENDS_WHOLE_STATUS(OTHER_FIELDS_ARE_KEPT),
  /** Clears only the PVCs that it has written since its start. */
  CLEARS_ONLY_ITS_OWN(STORED_HEALTH_IS_THE_BASELINE),
  /** Does not pause when the API server drops the health that it writes. */
  IGNORES_GATE(DROPPED_WRITES_SLOW_DOWN),
  /** Pauses for ever when the API server drops the health that it writes. */
  GIVES_UP_ON_GATE(DROPPED_WRITES_SLOW_DOWN),
  /** Converts the volume handle to lower case. */
  LOWERS_THE_HANDLE(REPORTS_ARE_STORED),
  /** Does not escape the quotes within JSON strings. */
  DOES_NOT_ESCAPE(REPORTS_ARE_STORED),
  /** Ignores a volume that is listed without conditions. */
  IGNORES_HEALTHY_ENTRIES(RECOVERY_CLEARS_CONDITIONS),
  /** Takes ABORTED on a later page for the end of the list. */
  ABORTED_IS_THE_END(FAILED_RPCS_CLEAR_NOTHING),
  /** Requests the same page again after ABORTED, instead of starting over. */
  RETRIES_THE_TOKEN(ALL_PAGES_ARE_READ),
  /** Takes a report that has only the status number 0 for healthy. */
  DROPS_STATUS_ZERO(UNKNOWN_IS_NOT_HEALTHY),
  /** Gives up on a PVC after HTTP 429. */
  GIVES_UP_ON_429(FAILED_WRITES_ARE_RETRIED),
  /** Ends the poll if a write gets HTTP 404. */
  STOPS_AT_404(FAILURES_BLOCK_NO_OTHER_VOLUME),
  /** Polls the vendor API, and takes a volume that it omits for healthy. */
  CLEARS_WHAT_A_VENDOR_OMITS(ONE_ABSENCE_IS_NO_RECOVERY),
  /** Throws at a PV without spec.csi. */
  ASSUMES_CSI(OTHER_OBJECTS_ARE_TOLERATED),
  /** Throws at a PV without spec.claimRef. */
  ASSUMES_A_CLAIM(OTHER_OBJECTS_ARE_TOLERATED),
  /** Keeps only one of the PVCs that have the same name in different namespaces. */
  KEYS_BY_NAME(NAMESPACES_ARE_DISTINCT),
  /** Handles only the first of the PVs that share a volume handle. */
  ONE_PVC_PER_VOLUME(SHARED_VOLUMES_REACH_EACH_PVC),
  /** Ignores a PVC for ever once it has seen it unbound. */
  SKIPS_WHAT_WAS_PENDING(LATE_BINDINGS_ARE_FOLLOWED),
  /** Throws if a list has a volume twice. */
  REJECTS_REPEATS(REPEATED_ENTRIES_ARE_TOLERATED),
  /** Sets no deadline for a list. */
  LISTS_WITHOUT_DEADLINE(HUNG_RPCS_TIME_OUT),
  /** Sets no deadline for Get. */
  GETS_WITHOUT_DEADLINE(HUNG_RPCS_TIME_OUT),
  /** Does not resume a watch that has ended. */
  WATCHES_ONCE(WATCHES_ARE_RESUMED),
  /** Takes only the resource version from the list after an expired watch. */
  WATCHES_FROM_NOW_AFTER_410(WATCHES_ARE_RESUMED),
  /** Stops watching at a bookmark. */
  DIES_ON_A_BOOKMARK(WATCHES_ARE_RESUMED),
  /** Takes a page of the API server that is not full for the last one. */
  STOPS_AT_A_SHORT_PAGE(ALL_API_PAGES_ARE_READ),
  /** Reads no more objects after a list gets HTTP 410. */
  STOPS_AT_AN_EXPIRED_PAGE(ALL_API_PAGES_ARE_READ),
  /** Reads no more objects after a list gets an error other than HTTP 410. */
  STOPS_AT_A_FAILED_READ(FAILED_READS_ARE_RETRIED),
  /** Like JOINS_BY_NAME, but only for a PV in the phase Bound. */
  JOINS_BOUND_PVS_BY_NAME(BINDINGS_ARE_MATCHED_BY_UID),
  /** Like JOINS_BOUND_PVS_BY_NAME, with the PVs of the poll before, as if their informer lagged. */
  JOINS_LAGGING_PVS_BY_NAME(BINDINGS_ARE_MATCHED_BY_UID),
  /** Checks the names and phases of both the PV and the PVC, but not the UID. */
  JOINS_BY_VOLUME_NAME(BINDINGS_ARE_MATCHED_BY_UID),
  /** Does not notice that a next_token repeats. */
  FOLLOWS_A_TOKEN_FOR_EVER(ENDLESS_LISTS_ARE_ABANDONED),
  /** Takes a repeated next_token for the end of the list. */
  A_REPEATED_TOKEN_IS_THE_END(ENDLESS_LISTS_ARE_ABANDONED),
  /** Sets no timeout for a patch. */
  WRITES_WITHOUT_TIMEOUT(HUNG_API_REQUESTS_TIME_OUT),
  /** Takes a response without volume_health for healthy. */
  EMPTY_GET_IS_HEALTHY(EMPTY_RESPONSES_CLEAR_NOTHING),
  /** Uses server-side apply instead of a JSON merge patch. */
  APPLIES(STORED_HEALTH_IS_THE_BASELINE),
  /** Ignores a PVC that has a deletionTimestamp. */
  SKIPS_TERMINATING_PVCS(ALL_VOLUMES_IN_USE_ARE_MONITORED),
  /** Ignores a PV that has a deletionTimestamp. */
  SKIPS_TERMINATING_PVS(ALL_VOLUMES_IN_USE_ARE_MONITORED),
  /** Uses only what follows the last slash of the volume handle. */
  CUTS_THE_HANDLE_AT_A_SLASH(ANY_VOLUME_HANDLE_IS_SUPPORTED),
  /** Lists if it could not read the driver's capabilities at its start. */
  ASSUMES_LIST_IF_CAPABILITIES_FAIL(DRIVER_OUTAGES_ARE_SURVIVED),
  /** Takes a failed list for an empty one after 15 failures in a row. */
  CLEARS_AFTER_15_FAILED_LISTS(DRIVER_OUTAGES_ARE_SURVIVED),
  /** Gives up on a volume after 15 failures of Get in a row. */
  DROPS_A_VOLUME_AFTER_15_FAILED_GETS(DRIVER_OUTAGES_ARE_SURVIVED),
  /** Gives up on a PVC at the next failure after 15 failed writes in a row. */
  DROPS_A_PVC_AFTER_15_FAILED_WRITES(API_OUTAGES_ARE_SURVIVED),
  /** Gives up on a PVC after HTTP 403. */
  GIVES_UP_ON_403(API_OUTAGES_ARE_SURVIVED),
  /** Keeps the old volume handle for a new PV with the same name. */
  CACHES_HANDLES_BY_PV_NAME(RECREATED_PVCS_GET_THEIR_OWN_HEALTH),
  /** Sends a failed patch again after 15 minutes, even if the health has changed. */
  RETRIES_AN_OLD_PATCH(API_OUTAGES_ARE_SURVIVED),
  /** Reads no more objects if its first list from the API server fails. */
  STOPS_IF_THE_FIRST_READ_FAILS(API_OUTAGES_ARE_SURVIVED);

  final ContractRule rule;

  ControllerBug(ContractRule rule) {
    this.rule = rule;
  }
}
