<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.leasehold</groupId>
    <artifactId>leasehold-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>leasehold-tests-core</artifactId>

  <name>Leasehold tests: client and protocol</name>
  <description>The tests and simulations of the client and the protocol. They need modules that depend on that code, so they cannot be beside it.</description>

  <properties>
    <module.name>io.leasehold.tests.core</module.name>
    <license.directory>${project.basedir}/../..</license.directory>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.source.skip>true</maven.source.skip>
    <!-- The seeds are one test. It can need minutes of processor time, which it shares with another module. -->
    <test.timeout>20m</test.timeout>
    <fast.skip>false</fast.skip>
    <fast.groups>${without-integration}</fast.groups>
    <lincheck.version>3.7</lincheck.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.leasehold</groupId>
      <artifactId>leasehold-record-store</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.leasehold</groupId>
      <artifactId>leasehold-history</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.leasehold</groupId>
      <artifactId>leasehold-testing</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.lincheck</groupId>
      <artifactId>lincheck</artifactId>
      <version>${lincheck.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- Many tests of ./verify wait in real time. The simulations of the other tiers keep the processors busy in one JVM. -->
      <id>fast</id>
      <properties>
        <forkCount>2</forkCount>
      </properties>
    </profile>
    <profile>
      <!-- The optimising compiler needs minutes for the simulation, so only a long run gets it. -->
      <id>many-seeds</id>
      <activation>
        <property>
          <name>leasehold.seeds</name>
        </property>
      </activation>
      <properties>
        <test.argLine>-Xms512m -Xmx2g -XX:MetaspaceSize=256m -XX:+UseSerialGC -XX:+EnableDynamicAgentLoading</test.argLine>
      </properties>
    </profile>
  </profiles>
</project>
