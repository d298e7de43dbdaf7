version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      # These must be upgraded together; see pom.xml.
      grpc:
        patterns: ["io.grpc:*", "io.netty:*", "com.google.protobuf:*"]
      # One pull request, because each runs six long jobs. Ratis gets its own, which fails until the edits in
      # common/ratis are adapted.
      other:
        patterns: ["*"]
        exclude-patterns: ["io.grpc:*", "io.netty:*", "com.google.protobuf:*", "org.apache.ratis:*"]
        update-types: [minor, patch]

  - package-ecosystem: npm
    directory: /cli
    schedule:
      interval: monthly
    groups:
      ui:
        patterns: ["*"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
