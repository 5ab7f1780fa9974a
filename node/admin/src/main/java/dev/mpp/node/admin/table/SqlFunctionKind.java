package dev.mpp.node.admin.table;

import java.util.Arrays;
import java.util.Set;

/** The functions that {@link SessionDependence} knows, grouped by how they treat arguments. */
enum SqlFunctionKind {
  /** Converts no argument to a date or time, and returns neither. */
  PLAIN(
      """
      not isnull interval convert weight_string
      abs acos asin atan atan2 bit_count ceil ceiling cos cot degrees exp floor ln log log10 log2
      mod pi pow power radians round sign sin sqrt tan truncate
      ascii bin bit_length char char_length character_length chr conv elt export_set field
      find_in_set hex insert instr lcase left length locate lower lpad ltrim make_set md5 mid
      natural_sort_key oct octet_length ord quote repeat replace reverse right rpad sha sha1 sha2
      soundex space strcmp substr substring substring_index ucase unhex upper
      bin_to_uuid from_base64 inet6_aton inet6_ntoa inet_ntoa is_ipv4 is_ipv6 to_base64 uuid_to_bin
      json_array json_compact json_contains json_contains_path json_depth json_exists json_extract
      json_insert json_keys json_length json_merge_patch json_merge_preserve json_normalize
      json_object json_overlaps json_query json_quote json_remove json_replace json_search json_set
      json_type json_unquote json_valid column_exists
      point st_geomfromtext st_geometryfromtext st_latitude st_longitude st_srid st_x st_y"""),
  UNSIGNED("crc32 crc32c inet_aton"),
  CONCATENATION("concat concat_ws"),
  TRIM("rtrim trim"),
  REGEXP("regexp_instr regexp_like regexp_replace regexp_substr"),
  /** Returns one of its arguments, after converting them to a common type. */
  CHOICE("coalesce greatest ifnull least nullif nvl"),
  IF("if"),
  CASE("case"),
  /** Names the type of its result. */
  CAST("cast column_get json_value"),
  /** Returns a number or a name for the date in its first argument. */
  DATE_PART(
      """
      date_format day dayname dayofmonth dayofweek dayofyear extract month monthname quarter to_days
      to_seconds week weekday weekofyear year yearweek"""),
  TIME_PART("hour microsecond minute second time_to_sec"),
  DATE_DIFFERENCE("datediff timestampdiff"),
  DATE("date last_day"),
  TIME_DIFFERENCE("timediff"),
  /** Builds a date or time from numbers or text. */
  CONSTRUCTOR("from_days from_unixtime makedate maketime sec_to_time str_to_date"),
  UNIX_TIMESTAMP("unix_timestamp"),
  UNKNOWN("");

  private final Set<String> names;

  SqlFunctionKind(String names) {
    this.names = Set.of(names.split("\\s+"));
  }

  /** Takes a name in lower case. Parentheses without a name are a {@link #CHOICE}. */
  static SqlFunctionKind of(String name) {
    return name.isEmpty()
        ? CHOICE
        : Arrays.stream(values()).filter(k -> k.names.contains(name)).findFirst().orElse(UNKNOWN);
  }
}
