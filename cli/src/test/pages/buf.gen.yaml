# Generates types from the schema, used only for type checking.
version: v2
plugins:
  - local: protoc-gen-es
    out: target/schema
    opt: [target=dts, json_types=true, import_extension=js]
