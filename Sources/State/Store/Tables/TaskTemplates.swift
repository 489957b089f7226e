internal import Model
internal import Platform
internal import Synchronization

/// The latest patterns of each service with one specification. A text that fits one of them needs no JSON decoder: its task is a copy of
/// the pattern's sample with the values from the gaps. The result is the same as that of the decoder.
final class TaskTemplates: Sendable {
    private struct Template {
        /// Weak, because a pattern holds its specification, which holds the templates.
        weak var pattern: TaskPattern?
    }

    private struct State {
        /// The templates of each service, by the hash of its ID. The newest template is first.
        var services: [UInt64: [Template]] = [:]
        /// The number of services at which those without tasks are removed.
        var room = 0
    }

    /// The tasks of a service that starts are in few states at a time.
    private static let limit = 4
    private static let member = Array(#""ServiceID":"#.utf8)

    private let state = Mutex(State())

    /// Notes the pattern of a task, whose bytes are `text`.
    func add(_ pattern: TaskPattern, of task: ClusterTask, _ text: SplitText) {
        guard pattern.takeSample(task), let key = Self.key(of: text) else { return }
        state.withLock { state in
            if state.services.count >= state.room {
                state.services = state.services.filter { $0.value.contains { $0.pattern != nil } }
                state.room = max(16, state.services.count * 2)
            }
            let others = (state.services[key] ?? []).filter { $0.pattern != nil && $0.pattern !== pattern }
            state.services[key] = [Template(pattern: pattern)] + others.prefix(Self.limit - 1)
        }
    }

    /// The task in a text, and the pattern of that text; nil if it fits no template.
    func read(_ text: SplitText) -> (task: ClusterTask, pattern: TaskPattern)? {
        guard let key = Self.key(of: text) else { return nil }
        for template in state.withLock({ $0.services[key] }) ?? [] {
            if let pattern = template.pattern, let task = pattern.read(text) { return (task, pattern) }
        }
        return nil
    }

    private static func key(of text: SplitText) -> UInt64? {
        TaskRows.range(of: member, in: text.rest).map { RowHash.of(text.rest[$0]) }
    }
}

extension TaskPattern {
    /// The task from which a pattern makes others.
    enum Sample {
        case unchecked
        /// A gap is not at the member that it is named after.
        case unusable
        case task(ClusterTask)
    }

    /// Keeps the first task as the sample, if the decoder reads the pattern with other values in all gaps as expected.
    ///
    /// - Returns: whether the pattern has a sample.
    fileprivate func takeSample(_ task: ClusterTask) -> Bool {
        sample.withLock { sample in
            if case .unchecked = sample {
                let probe = probe(like: task)
                let text = split(of: probe, version: probe.version).rest
                let decoded = try? ObjectCoding.decode(ClusterTask.self, from: text, knowing: common.spec)
                sample = decoded == probe ? .task(task) : .unusable
            }
            if case .task = sample { return true }
            return false
        }
    }

    /// A task that differs from `task` in every gap, and whose values differ from each other.
    private func probe(like task: ClusterTask) -> ClusterTask {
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
    fileprivate func read(_ split: SplitText) -> ClusterTask? {
        guard let values = values(in: split), case .task(var task) = sample.withLock({ $0 }) else { return nil }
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
