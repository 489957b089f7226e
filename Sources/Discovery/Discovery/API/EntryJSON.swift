/// Writes a list of entries or keys as Consul's JSON.
struct EntryJSON {
    private var json = JSONWriter()

    /// The list of one entry, in a buffer that rarely has to grow.
    static func list(of entry: KeyVersion) -> [UInt8] {
        var json = JSONWriter(reserving: entry.rowCount / 3 * 4 + 128)
        json.list(CollectionOfOne(entry)) { $0.write($1) }
        return json.bytes
    }

    var isEmpty: Bool { json.bytes.isEmpty }
    var finished: [UInt8] { [UInt8(ascii: "[")] + json.bytes + [UInt8(ascii: "]")] }

    mutating func append(_ entry: KeyVersion) { json.write(entry) }

    mutating func append(_ key: String) { json.value(key) }

    /// One of a transaction's results.
    mutating func appendResult(_ entry: KeyVersion) {
        json.object { json in
            json.name(literal: "KV")
            json.write(entry)
        }
    }

    /// One of a watcher's changes.
    mutating func appendChange(_ version: KeyVersion) {
        json.object { json in
            json.member("Type", version.isDeleted ? "delete" : "set")
            json.name(literal: "KV")
            json.write(version)
        }
    }

    /// One of a transaction's errors.
    mutating func appendFailure(_ operation: Int, _ what: String) {
        json.object { json in
            json.member("OpIndex", max(operation, 0))
            json.member("What", what)
        }
    }
}

extension JSONWriter {
    fileprivate mutating func write(_ entry: KeyVersion) {
        object { json in
            json.member("LockIndex", entry.lock)
            json.name(literal: "Key")
            json.value(utf8: entry.key)
            json.member("Flags", entry.flags)
            json.name(literal: "Value")
            if case let value = entry.value, !value.isEmpty { json.value(base64: value) } else { json.raw("null") }
            if entry.isHeld { json.member("Session", entry.session) }
            json.member("CreateIndex", entry.create)
            json.member("ModifyIndex", entry.modify)
        }
    }
}
