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
  <artifactId>leasehold-provider-redis</artifactId>

  <name>Leasehold Redis provider</name>
  <description>Leases in Redis: one node, Sentinel or Cluster, over Lettuce.</description>

  <properties>
    <module.name>io.leasehold.redis</module.name>
    <brings>io.lettuce</brings>
    <test.parallel>true</test.parallel>
    <!-- That of Lettuce, so that the tests run with what applications get. -->
    <netty.version>4.1.125.Final</netty.version>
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
    <!-- It brings Netty. If we declared a part of Netty here, that would displace the same part of an application's Netty, and leave the rest. -->
    <dependency>
      <groupId>io.lettuce</groupId>
      <artifactId>lettuce-core</artifactId>
    </dependency>
    <!-- Lettuce asks for an older one than the Azure SDK. It is named so that applications get the version of our tests. -->
    <dependency>
      <groupId>io.projectreactor</groupId>
      <artifactId>reactor-core</artifactId>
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

  <profiles>
    <!-- The kit on servers that run already, in place of the tests that start their own. -->
    <profile>
      <id>redis-outside</id>
      <activation>
        <property>
          <name>env.LEASEHOLD_REDIS_URI</name>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <includes>
                <include>**/FailureTest.java</include>
                <include>**/OutsideTck.java</include>
              </includes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
