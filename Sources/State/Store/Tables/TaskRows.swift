internal import Model

/// Rows of tasks. There may be a hundred thousand, which repeat the specifications of a few services: each of these is decoded and kept
/// once.
enum TaskRows {
    private static let specs = SharedTexts<KnownSpec>()
    private static let member = Array(#""Spec":"#.utf8)

    /// Makes the row of a task as it came in a command.
    static func decode(_ bytes: [UInt8], version: UInt64) throws -> any AnyRow {
        guard let range = range(ofSpecIn: bytes) else {
            return Row(try ObjectCoding.decode(ClusterTask.self, from: bytes), version: version, encoded: bytes)
        }
        let text = bytes[range]
        // A digit stands for the specification.
        var rest = Array(bytes[..<range.lowerBound])
        rest.append(UInt8(ascii: "0"))
        rest += bytes[range.upperBound...]
        guard let known = specs.find(text) else {
            var task = try ObjectCoding.decode(ClusterTask.self, from: bytes)
            let known = specs.keep(KnownSpec(text, task.sharedSpec, task.serviceID))
            task.sharedSpec = known.spec
            return row(task, SplitText(rest: rest, position: range.lowerBound, common: known), version: version)
        }
        let split = SplitText(rest: rest, position: range.lowerBound, common: known)
        if let (task, pattern) = known.templates.read(split) {
            return Row(task, version: version, encoded: bytes, pattern: pattern)
        }
        var task = try ObjectCoding.decode(ClusterTask.self, from: rest, knowing: known.spec)
        if task.serviceID == known.serviceID { task.serviceID = known.serviceID }
        return row(task, split, version: version)
    }

    /// Makes the row of a task that no template could read. A pattern that it shares with another task becomes a template.
    static func row(_ task: ClusterTask, _ split: SplitText, version: UInt64) -> any AnyRow {
        let found = TaskPattern.of(split, task)
        if let found, found.isShared { split.common.templates.add(found.pattern, of: task, split) }
        return Row(task, version: version, encoded: split.whole, pattern: found?.pattern)
    }

    /// Where the value of the member `Spec` stands; nil where there is none, or where this is no JSON object.
    static func range(ofSpecIn bytes: [UInt8]) -> Range<Int>? {
        guard let range = range(of: member, in: bytes), bytes[range.lowerBound] == UInt8(ascii: "{") else { return nil }
        return range
    }

    /// Where the value of an object's own member stands; nil where there is none.
    ///
    /// - Parameters:
    ///   - member: its name as it is written, with quotes and colon.
    ///   - start: the beginning of the text, or the end of an earlier member's value.
    static func range(of member: [UInt8], in bytes: [UInt8], from start: Int = 0) -> Range<Int>? {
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

/// A specification as it is written, and as it is used.
final class KnownSpec: SharedText {
    let text: [UInt8]
    let spec: Shared<TaskSpec>
    /// Of the service whose first task it came with. Others keep this text in place of one of their own.
    let serviceID: String
    /// Of the tasks with this specification.
    let patterns = SharedTexts<TaskPattern>()
    let templates = TaskTemplates()

    init(_ text: ArraySlice<UInt8>, _ spec: Shared<TaskSpec>, _ serviceID: String) {
        self.text = Array(text)
        self.spec = spec
        self.serviceID = serviceID
    }
}

/// The bytes of a task without its specification.
struct SplitText: Sendable {
    /// With one byte in the place of the specification.
    let rest: [UInt8]
    let position: Int
    let common: KnownSpec

    var whole: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(rest.count + common.text.count)
        bytes += rest[..<position]
        bytes += common.text
        bytes += rest[(position + 1)...]
        return bytes
    }
}
