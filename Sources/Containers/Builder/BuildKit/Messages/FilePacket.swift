import GRPC

/// A message about files between a client and its builder.
///
/// Source: tonistiigi/fsutil, types/wire.proto.
struct FilePacket: Equatable {
    enum Kind: UInt64 { case file, request, data, end, failure }

    var kind: Kind
    /// Nil behind the last one.
    var file: SyncedFile?
    /// Its place among all files.
    var id: UInt32 = 0
    /// Bytes of a file; empty at its end.
    var data: [UInt8] = []

    init(_ kind: Kind, id: UInt32 = 0) {
        self.kind = kind
        self.id = id
    }

    init(_ message: [UInt8]) throws(ProtobufReader.Malformed) {
        var reader = ProtobufReader(message)
        kind = .file
        while let field = try reader.next() {
            switch field.number {
            case 1:
                guard let kind = Kind(rawValue: try field.unsigned()) else {
                    throw ProtobufReader.Malformed(description: "unknown packet")
                }
                self.kind = kind
            case 2: file = try SyncedFile(try field.message())
            case 3: id = UInt32(truncatingIfNeeded: try field.unsigned())
            case 4: data = try field.bytes()
            default: break
            }
        }
    }

    var encoded: [UInt8] {
        ProtobufWriter.message { packet in
            packet.integer(1, kind.rawValue)
            if let file { packet.message(2, file.encoded) }
            packet.integer(3, id)
            packet.data(4, data)
        }
    }
}

/// A file as a client describes it.
///
/// Source: tonistiigi/fsutil, types/stat.proto.
struct SyncedFile: Equatable {
    enum Kind { case file, directory, symbolicLink, fifo, socket, blockDevice, characterDevice, other }

    /// Bytes, with slashes.
    var path: [UInt8] = []
    /// As Go writes it (`os.FileMode`).
    var mode: UInt32 = 0
    var size: Int64 = 0
    /// Nanoseconds since 1970.
    var modified: Int64 = 0
    /// Of a symbolic link; of a file the path of another one that it is.
    var link: [UInt8] = []
    var device: (major: UInt32, minor: UInt32) = (0, 0)
    var attributes: [String: [UInt8]] = [:]

    init() {}

    init(_ message: ProtobufReader) throws(ProtobufReader.Malformed) {
        var reader = message
        while let field = try reader.next() {
            switch field.number {
            case 1: path = try field.bytes()
            case 2: mode = UInt32(truncatingIfNeeded: try field.unsigned())
            case 5: size = try field.signed()
            case 6: modified = try field.signed()
            case 7: link = try field.bytes()
            case 8: device.major = UInt32(truncatingIfNeeded: try field.unsigned())
            case 9: device.minor = UInt32(truncatingIfNeeded: try field.unsigned())
            case 10:
                let (key, value) = try field.entry([UInt8]()) { field throws(ProtobufReader.Malformed) in
                    try field.bytes()
                }
                attributes[key] = value
            default: break
            }
        }
    }

    var encoded: [UInt8] {
        ProtobufWriter.message { file in
            file.data(1, path)
            file.integer(2, mode)
            file.integer(5, size)
            file.integer(6, modified)
            file.data(7, link)
            file.integer(8, device.major)
            file.integer(9, device.minor)
            for (key, value) in attributes.sorted(by: { $0.key < $1.key }) {
                file.message(10) { entry in
                    entry.text(1, key)
                    entry.data(2, value)
                }
            }
        }
    }

    static func == (left: SyncedFile, right: SyncedFile) -> Bool { left.encoded == right.encoded }

    private func has(_ bit: UInt32) -> Bool { mode & 1 << bit != 0 }

    var kind: Kind {
        if has(31) { return .directory }
        if has(27) { return .symbolicLink }
        if has(26) { return has(21) ? .characterDevice : .blockDevice }
        if has(25) { return .fifo }
        if has(24) { return .socket }
        return has(21) || has(19) ? .other : .file
    }

    /// As stat(2) has them.
    var permissions: UInt32 {
        get { mode & 0o777 | (has(23) ? 0o4000 : 0) | (has(22) ? 0o2000 : 0) | (has(20) ? 0o1000 : 0) }
        set {
            let bits: [(UInt32, UInt32)] = [(0o4000, 23), (0o2000, 22), (0o1000, 20)]
            mode = newValue & 0o777
            for (bit, place) in bits where newValue & bit != 0 { mode |= 1 << place }
        }
    }
}
