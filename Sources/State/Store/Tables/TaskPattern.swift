internal import Glibc
internal import Model
internal import Platform
internal import Synchronization

/// The text of a task with gaps for the values in which the tasks of a service differ. A row keeps the task and a shared pattern instead
/// of its bytes.
///
/// A gap is cut only where the bytes are exactly those that fill it again. So a pattern gives back any text unchanged, also one of a
/// later version with unknown members. Other texts merely share less.
final class TaskPattern: RowPattern, SharedText {
    /// The values that are cut out, in the order of sorted keys.
    enum Gap: UInt8, CaseIterable {
        case createdAt, id, firstAddress, secondAddress, thirdAddress, nodeID, notBefore, slot
        case spec
        case containerID, pid, statusTime, updatedAt, version
    }

    /// Begins a gap, and is followed by its number. UTF-8 has no such byte.
    static let mark: UInt8 = 0xff
    /// The text before each gap, by its number.
    private static let leads = Gap.allCases.map { Array(lead(of: $0).utf8) }

    let text: [UInt8]
    let common: KnownSpec
    let sample = Mutex(Sample.unchecked)

    private init(_ text: [UInt8], _ common: KnownSpec) {
        self.text = text
        self.common = common
    }

    /// The pattern of a task and its bytes, and whether another task has it too; nil if the bytes are not UTF-8.
    static func of(_ split: SplitText, _ task: ClusterTask) -> (pattern: TaskPattern, isShared: Bool)? {
        let rest = split.rest
        guard !rest.contains(mark) else { return nil }
        var text: [UInt8] = []
        text.reserveCapacity(rest.count)
        var wanted: [UInt8] = []
        var position = 0
        for gap in Gap.allCases {
            var range = split.position..<split.position + 1
            if gap != .spec {
                guard var value = value(of: gap, task, task.version) else { continue }
                let lead = leads[Int(gap.rawValue)]
                wanted.removeAll(keepingCapacity: true)
                wanted += lead
                value.withUTF8 { wanted += $0 }
                let end = gap.rawValue < Gap.spec.rawValue ? split.position : rest.count
                guard let start = find(wanted, in: rest[position..<end]) else { continue }
                range = start + lead.count..<start + wanted.count
            }
            text += rest[position..<range.lowerBound]
            text.append(mark)
            text.append(gap.rawValue)
            position = range.upperBound
        }
        text += rest[position...]
        let patterns = split.common.patterns
        if let known = patterns.find(text[...]) { return (known, true) }
        return (patterns.keep(TaskPattern(text, split.common)), false)
    }

    func text(of task: ClusterTask, version: ObjectVersion) -> [UInt8] { split(of: task, version: version).whole }

    /// The bytes of the task, apart from its specification.
    func split(of task: ClusterTask, version: ObjectVersion) -> SplitText {
        var rest: [UInt8] = []
        rest.reserveCapacity(text.count * 2)
        var (position, specPosition) = (0, 0)
        while let start = text[position...].firstIndex(of: Self.mark), let gap = Gap(rawValue: text[start + 1]) {
            rest += text[position..<start]
            if gap == .spec { specPosition = rest.count }
            var value = Self.value(of: gap, task, version) ?? ""
            value.withUTF8 { rest += $0 }
            position = start + 2
        }
        rest += text[position...]
        return SplitText(rest: rest, position: specPosition, common: common)
    }

    private static func lead(of gap: Gap) -> String {
        switch gap {
        case .createdAt: #""CreatedAt":""#
        case .id: #""ID":""#
        case .firstAddress, .secondAddress, .thirdAddress: #""Addresses":[""#
        case .nodeID: #""NodeID":""#
        case .notBefore: #""NotBefore":""#
        case .slot: #""Slot":"#
        case .spec: #""Spec":"#
        case .containerID: #""ContainerID":""#
        case .pid: #""PID":"#
        case .statusTime: #""Timestamp":""#
        case .updatedAt: #""UpdatedAt":""#
        case .version: #""Version":{"Index":"#
        }
    }

    private static func value(of gap: Gap, _ task: ClusterTask, _ version: ObjectVersion) -> String? {
        switch gap {
        case .createdAt: task.createdAt.description
        case .id: task.id
        case .firstAddress: task.networksAttachments?.first?.addresses.first
        case .secondAddress: task.networksAttachments?.dropFirst().first?.addresses.first
        case .thirdAddress: task.networksAttachments?.dropFirst(2).first?.addresses.first
        case .nodeID: task.nodeID
        case .notBefore: task.notBefore?.description
        case .slot: task.slot?.description
        case .spec: "0"
        case .containerID: task.status.containerStatus?.containerID
        case .pid: task.status.containerStatus?.pid?.description
        case .statusTime: task.status.timestamp.description
        case .updatedAt: task.updatedAt.description
        case .version: version.index.description
        }
    }

    /// Where `wanted`, which has two bytes or more, begins first.
    private static func find(_ wanted: [UInt8], in bytes: ArraySlice<UInt8>) -> Int? {
        bytes.withUnsafeBytes { buffer in
            guard let base = buffer.baseAddress else { return nil }
            var offset = 0
            // By the second byte: the first is a quote, of which there are many.
            let key = 1
            while offset + wanted.count <= buffer.count,
                let found = memchr(base + offset + key, Int32(wanted[key]), buffer.count - offset - wanted.count + 1)
            {
                offset = UnsafeRawPointer(found) - base - key
                if memcmp(base + offset, wanted, wanted.count) == 0 { return bytes.startIndex + offset }
                offset += 1
            }
            return nil
        }
    }
}
