internal import Model

/// Reads tasks as releases before 0.5.0 wrote them to logs, snapshots and databases. Digests need the exact bytes.
enum TaskJSON {
    /// The members of a task's progress, in the order of both texts.
    private static let progressMembers = ["DesiredState", "Status", "UpdatedAt", "Version"].map {
        Array("\"\($0)\":".utf8)
    }

    static func row(_ bytes: [UInt8], version: UInt64) throws -> Row<ClusterTask> {
        Row(try ObjectCoding.decode(ClusterTask.self, from: bytes), version: version, encoded: bytes)
    }

    /// The text of a task with the values of `progress`, which is a JSON object with the `progressMembers`.
    static func advance(_ previous: [UInt8], by progress: [UInt8]) throws -> [UInt8] {
        var text: [UInt8] = []
        var (place, progressPlace) = (0, 0)
        for member in Self.progressMembers {
            guard let old = Self.range(of: member, in: previous, from: place),
                let new = Self.range(of: member, in: progress, from: progressPlace)
            else { throw StoreError(.malformed, "the progress of a task is incomplete") }
            text += previous[place..<old.lowerBound]
            text += progress[new]
            (place, progressPlace) = (old.upperBound, new.upperBound)
        }
        return text + previous[place...]
    }

    /// Where the value of an object's own member stands; nil where there is none.
    ///
    /// - Parameters:
    ///   - member: its name as it is written, with quotes and colon.
    ///   - start: the beginning of the text, or the end of an earlier member's value.
    private static func range(of member: [UInt8], in bytes: [UInt8], from start: Int) -> Range<Int>? {
        bytes.withUnsafeBufferPointer { bytes in
            var (depth, isInString, value) = (start == 0 ? 0 : 1, false, -1)
            var index = start
            while index < bytes.count {
                let byte = bytes[index]
                if isInString {
                    if byte == UInt8(ascii: "\\") {
                        index += 1
                    } else if byte == UInt8(ascii: "\"") {
                        isInString = false
                    }
                } else {
                    switch byte {
                    case UInt8(ascii: "\""):
                        if depth == 1, value < 0, bytes[index...].starts(with: member) {
                            index += member.count
                            value = index
                            continue
                        }
                        isInString = true
                    case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
                    case UInt8(ascii: "}"), UInt8(ascii: "]"):
                        depth -= 1
                        if depth == 0, value >= 0 { return value < index ? value..<index : nil }
                    case UInt8(ascii: ","): if depth == 1, value >= 0 { return value < index ? value..<index : nil }
                    default: break
                    }
                }
                index += 1
            }
            return nil
        }
    }
}
