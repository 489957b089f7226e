internal import Model
internal import Platform
internal import Synchronization

/// The latest patterns of one specification, each with a task that has it. A text that fits one of them needs no JSON decoder: its
/// task is a copy of that task with the values from the gaps. The result is the same as that of the decoder.
final class TaskTemplates: Sendable {
    private struct Template {
        /// Weak, because a pattern holds its specification, which holds the templates.
        weak var pattern: TaskPattern?
        /// Nil if the gaps of the pattern are not the members that they are named after.
        let task: ClusterTask?
    }

    /// The tasks of a service that starts are in few states at a time.
    private static let limit = 4

    private let templates = Mutex<[Template]>([])

    /// Notes a pattern, unless it is known. The decoder checks it once, with other values in all gaps.
    func add(_ pattern: TaskPattern, like task: ClusterTask) {
        guard !templates.withLock({ $0.contains { $0.pattern === pattern } }) else { return }
        let probe = pattern.probe(like: task)
        let text = pattern.split(of: probe, version: probe.version).rest
        let decoded = try? ObjectCoding.decode(ClusterTask.self, from: text, knowing: pattern.common.spec)
        let template = Template(pattern: pattern, task: decoded == probe ? task : nil)
        templates.withLock { $0 = [template] + $0.filter { $0.pattern != nil }.prefix(Self.limit - 1) }
    }

    /// The task in a text, and the pattern of that text; nil if it fits no template.
    func read(_ text: SplitText) -> (task: ClusterTask, pattern: TaskPattern)? {
        for template in templates.withLock({ $0 }) {
            guard let sample = template.task, let pattern = template.pattern else { continue }
            if let task = pattern.read(text, like: sample) { return (task, pattern) }
        }
        return nil
    }
}

extension TaskPattern {
    /// A task that differs from `task` in every gap, and whose values differ from each other.
    fileprivate func probe(like task: ClusterTask) -> ClusterTask {
        var probe = task
        for (mark, number) in zip(text, text.dropFirst()) where mark == Self.mark {
            guard let gap = Gap(rawValue: number), gap != .spec else { continue }
            // Two candidates, because the task may have one of them already.
            for value in [Int64(number) + 100, Int64(number) + 200] {
                let before = probe
                _ = gap.write(gap.isTime ? Timestamp(seconds: value).description : "\(value)", to: &probe)
                if probe != before { break }
            }
        }
        return probe
    }

    /// The sample with the values that `split` has in the gaps; nil unless this pattern writes the same bytes for the result.
    fileprivate func read(_ split: SplitText, like sample: ClusterTask) -> ClusterTask? {
        guard let values = values(in: split) else { return nil }
        var task = sample
        for (gap, range) in values {
            guard gap.write(String(decoding: split.rest[range], as: UTF8.self), to: &task) else { return nil }
        }
        return task
    }

    /// The places of the gaps' values; nil if the text differs from the pattern elsewhere, or a value needs an escape.
    private func values(in split: SplitText) -> [(gap: Gap, range: Range<Int>)]? {
        let (text, rest) = (text, split.rest)
        let pattern = text.span
        let bytes = rest.span
        var values: [(gap: Gap, range: Range<Int>)] = []
        values.reserveCapacity(Gap.allCases.count)
        var (place, position) = (0, 0)
        while place < pattern.count {
            guard position < bytes.count else { return nil }
            guard pattern[place] == Self.mark, let gap = Gap(rawValue: pattern[place + 1]) else {
                guard pattern[place] == bytes[position] else { return nil }
                (place, position) = (place + 1, position + 1)
                continue
            }
            let start = position
            while position < bytes.count, gap.admits(bytes[position]) { position += 1 }
            if gap != .spec {
                values.append((gap, start..<position))
            } else if start != split.position {
                return nil
            }
            place += 2
        }
        return position == bytes.count ? values : nil
    }
}

extension TaskPattern.Gap {
    fileprivate var isTime: Bool { [.createdAt, .notBefore, .statusTime, .updatedAt].contains(self) }

    /// Whether a byte can be part of its value: a digit, or ASCII that JSON writes without an escape.
    fileprivate func admits(_ byte: UInt8) -> Bool {
        switch self {
        case .slot, .spec, .pid, .version: (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
        default: (0x20..<0x7f).contains(byte) && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
        }
    }

    /// Sets the member of a task that has this gap.
    ///
    /// - Returns: false if the value is not valid, or would be written in another way.
    fileprivate func write(_ text: String, to task: inout ClusterTask) -> Bool {
        switch self {
        case .createdAt: return Self.set(Timestamp(text), spelled: text) { task.createdAt = $0 }
        case .notBefore: return Self.set(Timestamp(text), spelled: text) { task.notBefore = $0 }
        case .statusTime: return Self.set(Timestamp(text), spelled: text) { task.status.timestamp = $0 }
        case .updatedAt: return Self.set(Timestamp(text), spelled: text) { task.updatedAt = $0 }
        case .slot: return Self.set(Int(text), spelled: text) { task.slot = $0 }
        case .pid: return Self.set(Int(text), spelled: text) { task.status.containerStatus?.pid = $0 }
        case .version: return Self.set(UInt64(text), spelled: text) { task.version = ObjectVersion(index: $0) }
        case .id: task.id = text
        case .nodeID: task.nodeID = text
        case .containerID: task.status.containerStatus?.containerID = text
        case .firstAddress: task.networksAttachments?[0].addresses[0] = text
        case .secondAddress: task.networksAttachments?[1].addresses[0] = text
        case .thirdAddress: task.networksAttachments?[2].addresses[0] = text
        case .spec: break
        }
        return true
    }

    private static func set<Value: CustomStringConvertible>(
        _ value: Value?, spelled text: String, _ assign: (Value) -> Void
    ) -> Bool {
        guard let value, value.description == text else { return false }
        assign(value)
        return true
    }
}
