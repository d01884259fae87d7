<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.leasehold</groupId>
    <artifactId>leasehold-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>leasehold-provider-mongodb</artifactId>

  <name>Leasehold MongoDB provider</name>
  <description>Leases in a collection of MongoDB, over the official driver.</description>

  <properties>
    <module.name>io.leasehold.mongodb</module.name>
    <brings>org.mongodb</brings>
    <test.parallel>true</test.parallel>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.leasehold</groupId>
      <artifactId>leasehold-record-store</artifactId>
    </dependency>
    <dependency>
      <groupId>org.mongodb</groupId>
      <artifactId>mongodb-driver-sync</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.leasehold</groupId>
      <artifactId>leasehold-tck</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.leasehold</groupId>
      <artifactId>leasehold-tests-servers</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
