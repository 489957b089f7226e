public import Model

/// Resources held or wanted; never negative.
public struct Reservation: Sendable, Hashable {
    public var nanoCPUs: Int64
    public var memoryBytes: Int64
    /// Other resources of nodes, such as GPUs: numbers by kind.
    public var others: [String: Int64]

    public static let none = Reservation(nanoCPUs: 0, memoryBytes: 0)

    public init(nanoCPUs: Int64, memoryBytes: Int64, others: [String: Int64] = [:]) {
        self.nanoCPUs = max(0, nanoCPUs)
        self.memoryBytes = max(0, memoryBytes)
        self.others = others.filter { $0.value > 0 }
    }

    public init(_ resources: Resources?) {
        var others: [String: Int64] = [:]
        for resource in resources?.genericResources ?? [] {
            others[resource.kind] = saturatingSum(others[resource.kind] ?? 0, max(0, resource.count))
        }
        self.init(nanoCPUs: resources?.nanoCPUs ?? 0, memoryBytes: resources?.memoryBytes ?? 0, others: others)
    }

    public static func + (left: Reservation, right: Reservation) -> Reservation {
        var sum = left
        sum.nanoCPUs = saturatingSum(left.nanoCPUs, right.nanoCPUs)
        sum.memoryBytes = saturatingSum(left.memoryBytes, right.memoryBytes)
        for (kind, count) in right.others { sum.others[kind] = saturatingSum(sum.others[kind] ?? 0, count) }
        return sum
    }

    /// The rest without `right`; nothing is below zero.
    static func - (left: Reservation, right: Reservation) -> Reservation {
        var rest = left
        rest.nanoCPUs = max(0, left.nanoCPUs - right.nanoCPUs)
        rest.memoryBytes = max(0, left.memoryBytes - right.memoryBytes)
        for (kind, count) in right.others { rest.others[kind] = max(0, (rest.others[kind] ?? 0) - count) }
        return rest
    }

    /// Its memory and CPUs.
    public var size: ComputeSize { ComputeSize(memoryBytes: memoryBytes, milliCPUs: nanoCPUs / 1_000_000) }

    /// Whether it holds nothing.
    var isEmpty: Bool { nanoCPUs == 0 && memoryBytes == 0 && others.values.allSatisfy { $0 == 0 } }

    /// Which part of `missing` this would give, from 0 to the number of resources.
    func share(of missing: Reservation) -> Double {
        var share = 0.0
        func add(_ has: Int64, _ lacks: Int64) { if lacks > 0 { share += min(1, Double(has) / Double(lacks)) } }
        add(nanoCPUs, missing.nanoCPUs)
        add(memoryBytes, missing.memoryBytes)
        for (kind, count) in missing.others { add(others[kind] ?? 0, count) }
        return share
    }
}

private func saturatingSum(_ left: Int64, _ right: Int64) -> Int64 {
    let (sum, overflow) = left.addingReportingOverflow(right)
    return overflow ? .max : sum
}
