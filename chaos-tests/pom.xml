<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mpp</groupId>
    <artifactId>mpp</artifactId>
    <version>0.3.0-SNAPSHOT</version>
  </parent>
  <artifactId>mpp-chaos-tests</artifactId>
  <packaging>pom</packaging>
  <name>MPP test tools</name>

  <modules>
    <module>database-fixture</module>
    <module>test-support</module>
    <module>simulator</module>
    <module>lab</module>
    <module>testkit</module>
    <module>external-scenarios</module>
  </modules>

  <profiles>
    <profile>
      <!-- A build without tests does not download Debezium. -->
      <id>tested</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <modules>
        <module>debezium-reader</module>
      </modules>
    </profile>
  </profiles>
</project>
