#!/bin/sh
# Builds the application, unpacks it, and writes a class data sharing archive for a faster start.
set -e
cd "$(dirname "$0")"
mvn --batch-mode --quiet package
java -Djarmode=tools -jar target/orders.jar extract --force --destination target/app
# This run exits before it connects to a server.
JDBC_URL=jdbc:postgresql://db.invalid/ REDIS_URL=redis://redis.invalid:6379 \
  java -XX:ArchiveClassesAtExit=target/orders.jsa -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
  -Dspring.context.exit=onRefresh -jar target/app/orders.jar --spring.profiles.active=token-checked >target/archive.log
