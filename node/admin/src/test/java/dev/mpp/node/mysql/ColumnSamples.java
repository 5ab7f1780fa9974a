package dev.mpp.node.mysql;

import java.util.List;
import java.util.stream.Stream;

/** For each column type, values that differ as little as possible. */
final class ColumnSamples {
  /**
   * @param values SQL expressions for a session in UTC without a {@code sql_mode}
   */
  record Sample(String type, List<String> values) {}

  private static final String COMMON =
      """
      TINYINT | 0 | -1
      SMALLINT UNSIGNED | 0 | 65535
      MEDIUMINT ZEROFILL | 0 | 1
      INT | 0 | 1
      BIGINT UNSIGNED | 18446744073709551615 | 18446744073709551614
      DECIMAL(65,30) | 0 | 0.000000000000000000000000000001
      FLOAT | 1234.5678 | 1234.5679 | 0
      FLOAT(12,2) | 1234567.1 | 1234567.3
      DOUBLE | 0.1e0 | 0.10000000000000002e0 | 5e-324 | 0
      BIT(1) | 0 | 1
      BIT(64) | 18446744073709551615 | 18446744073709551614
      YEAR | 0 | 2000 | 1901
      DATE | '0000-00-00' | '2020-00-01' | '2020-02-30' | '2020-03-01'
      TIME(6) | '00:00:00' | '-00:00:00.000001' | '838:59:59'
      DATETIME(6) | '0000-00-00' | '2020-01-01' | '2020-01-01 00:00:00.000001'
      TIMESTAMP(6) | '0000-00-00' | '2020-10-25 00:30:00' | '2020-10-25 01:30:00' | '2020-10-25 01:30:00.000001'
      CHAR(9) | '' | 'a' | 'A' | 'N' | 'plumless' | 'buckeroo'
      VARCHAR(9) | '' | ' ' | 'a' | 'a ' | 'ä' | x'F09F9880' | x'F09F9881' | 'it''s \\\\'
      VARCHAR(9) CHARACTER SET latin1 | '' | x'81' | x'8D' | '?'
      VARCHAR(9) CHARACTER SET utf16 | '' | 'a' | 'A'
      VARCHAR(9) CHARACTER SET cp932 | x'8790' | x'81E0'
      VARCHAR(2000) | '' | 'plumless' | 'buckeroo'
      BINARY(2) | x'0000' | x'0020' | x'2000'
      VARBINARY(9) | '' | x'00' | x'0000' | x'FF'
      TINYTEXT | '' | 'a' | 'A'
      TEXT CHARACTER SET latin1 | '' | 'a' | 'a '
      MEDIUMTEXT | CONCAT(REPEAT('a', 70000), 'a') | CONCAT(REPEAT('a', 70000), 'b')
      LONGTEXT | '' | 'NULL'
      TINYBLOB | '' | x'00'
      BLOB | '' | x'FE' | x'FF'
      MEDIUMBLOB | '' | x'00'
      LONGBLOB | '' | x'00'
      ENUM('', 'b', 'a') | 'invalid' | 1 | 2 | 3
      SET('b', 'a') | '' | 'a' | 'b' | 'a,b'
      JSON | 'null' | '"null"' | '{"a": 1}' | '{"a": 1.0}' | '{"a": "1"}' | '[0.1]' | '[0.10000000000000002]'
      GEOMETRY | POINT(1, 2) | POINT(1, 2.0000000000000004e0) | ST_GeomFromText('POINT(1 2)', 3857)
      POINT | POINT(1, 2) | POINT(2, 1)
      LINESTRING | ST_GeomFromText('LINESTRING(0 0,1 1)') | ST_GeomFromText('LINESTRING(1 1,0 0)')
      POLYGON | ST_GeomFromText('POLYGON((0 0,1 1,1 0,0 0))') | ST_GeomFromText('POLYGON((0 0,1 2,1 0,0 0))')
      MULTIPOINT | MULTIPOINT(POINT(1, 2)) | MULTIPOINT(POINT(1, 3))
      MULTILINESTRING | ST_GeomFromText('MULTILINESTRING((0 0,1 1))') | ST_GeomFromText('MULTILINESTRING((0 0,1 2))')
      MULTIPOLYGON | ST_GeomFromText('MULTIPOLYGON(((0 0,1 1,1 0,0 0)))') | ST_GeomFromText('MULTIPOLYGON(((0 0,1 2,1 0,0 0)))')
      GEOMETRYCOLLECTION | GEOMETRYCOLLECTION(POINT(1, 2)) | GEOMETRYCOLLECTION(POINT(1, 3))
      """;

  private static final String MARIADB =
      """
      YEAR(2) | 1901 | 2001
      UUID | '123e4567-e89b-12d3-a456-426655440000' | '123e4567-e89b-12d3-a456-426655440001' | '023e4567-e89b-12d3-a456-426655440002'
      INET4 | '0.0.0.0' | '10.0.0.1' | '9.0.0.1'
      INET6 | '::' | '::1.2.3.4' | '::ffff:1.2.3.4'
      VARCHAR(500) COMPRESSED | REPEAT('a', 400) | REPEAT('a', 401)
      """;

  private ColumnSamples() {}

  static List<Sample> of(boolean mariaDb) {
    return Stream.concat(COMMON.lines(), mariaDb ? MARIADB.lines() : Stream.empty())
        .map(line -> List.of(line.split(" \\| ")))
        .map(fields -> new Sample(fields.getFirst(), fields.subList(1, fields.size())))
        .toList();
  }
}
