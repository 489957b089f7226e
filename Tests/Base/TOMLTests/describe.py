"""Reads TOML documents in Base64, one in each line, and describes what tomllib makes of them, as TOMLTests.swift does."""
import base64
import re
import struct
import sys
import tomllib

# TOML has leap seconds and the year 0, which Python's types lack. Python takes a byte-order mark for text.
BEYOND_PYTHON = re.compile(rb":\d\d:60|0000-\d\d-|^\xef\xbb\xbf")


def describe(value: object) -> str:
    match value:
        case dict():
            return "{" + ",".join(sorted(f"{key.encode().hex()}={describe(item)}" for key, item in value.items())) + "}"
        case list():
            return "[" + ",".join(map(describe, value)) + "]"
        case str():
            return "s" + value.encode().hex()
        case bool():
            return str(value).lower()
        case int():
            return f"i{struct.unpack('q', struct.pack('q', value))[0]}"
        case float():
            return "nan" if value != value else f"f{struct.unpack('Q', struct.pack('d', value))[0]}"
    return "time"


for line in sys.stdin:
    document = base64.b64decode(line)
    try:
        print("skip" if BEYOND_PYTHON.search(document) else describe(tomllib.loads(document.decode())))
    except (ValueError, struct.error):
        print("error")
