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
  <artifactId>leasehold-testing</artifactId>

  <name>Leasehold for tests</name>
  <description>For tests of applications and providers: leases that end when a test says so, and a clock that a test sets.</description>

  <properties>
    <module.name>io.leasehold.testing</module.name>
    <fast.skip>false</fast.skip>
    <fast.groups>${without-integration}</fast.groups>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.leasehold</groupId>
      <artifactId>leasehold-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.leasehold</groupId>
      <artifactId>leasehold-record-store</artifactId>
    </dependency>
  </dependencies>
</project>
