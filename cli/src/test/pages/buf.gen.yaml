# The schema as types, for the type checker alone.
version: v2
plugins:
  - local: protoc-gen-es
    out: target/schema
    opt: [target=dts, json_types=true, import_extension=js]
