import Platform

extension HostOptions {
    /// The least memory that a container can be limited to.
    public static let minimumMemory: Int64 = 6 << 20

    /// Refuses values that no host can take, and options that this version does not know.
    ///
    /// - Parameter memory: the memory limit, which has a field of its own.
    /// - Parameter nanoCPUs: the same of processors.
    public func check(memory: Int64?, nanoCPUs: Int64?) throws(OptionRefusal) {
        try checkMemory(memory ?? 0)
        try checkProcessors(nanoCPUs ?? 0)
        try checkDisksAndDevices()
        try checkNamespaces()
        _ = try SecurityOptions(securityOptions ?? [])
        try refuseUnsupported()
    }

    private func checkMemory(_ limit: Int64) throws(OptionRefusal) {
        let (swap, reservation) = (memorySwap ?? 0, memoryReservation ?? 0)
        if limit > 0, swap > 0, swap < limit {
            throw .invalid("Minimum memoryswap limit should be larger than memory limit, see usage")
        }
        if limit == 0, swap > 0 {
            throw .invalid("You should always set the Memory limit when using Memoryswap limit, see usage")
        }
        if swap < -1 { throw .invalid("invalid memory swap limit \(swap)") }
        if let memorySwappiness, !(-1...100).contains(memorySwappiness) {
            throw .invalid("Invalid value: \(memorySwappiness), valid memory swappiness range is 0-100")
        }
        if reservation != 0, reservation < Self.minimumMemory {
            throw .invalid("Minimum memory reservation allowed is 6MB")
        }
        if limit > 0, reservation > limit {
            throw .invalid("Minimum memory limit can not be less than memory reservation limit, see usage")
        }
        if let outOfMemoryScore, !(-1000...1000).contains(outOfMemoryScore) {
            throw .invalid("Invalid value \(outOfMemoryScore), range for oom score adj is [-1000, 1000]")
        }
        if let sharedMemoryBytes, sharedMemoryBytes < 0 { throw .invalid("SHM size can not be less than 0") }
    }

    private func checkProcessors(_ nanoCPUs: Int64) throws(OptionRefusal) {
        let (period, quota) = (cpuPeriod ?? 0, cpuQuota ?? 0)
        if nanoCPUs > 0, period > 0 {
            throw .invalid("Conflicting options: Nano CPUs and CPU Period cannot both be set")
        }
        if nanoCPUs > 0, quota > 0 {
            throw .invalid("Conflicting options: Nano CPUs and CPU Quota cannot both be set")
        }
        if period != 0, !(1_000...1_000_000).contains(period) {
            throw .invalid("CPU cfs period can not be less than 1ms (i.e. 1000) or larger than 1s (i.e. 1000000)")
        }
        if quota > 0, quota < 1_000 { throw .invalid("CPU cfs quota can not be less than 1ms (i.e. 1000)") }
        if let cpuShares, cpuShares < 0 { throw .invalid("invalid CPU shares (\(cpuShares)): value must be positive") }
        if let realtime = cpuRealtimeRuntime, let period = cpuRealtimePeriod, period != 0, realtime > period {
            throw .invalid("cpu real-time runtime cannot be higher than cpu real-time period")
        }
        for (name, text) in [("cpus", cpus), ("mems", memoryNodes)] {
            guard let text, !text.isEmpty else { continue }
            guard NumberSet(text) != nil else {
                throw .invalid("Invalid value \(text.prefix(80)) for cpuset \(name)")
            }
        }
    }

    private func checkDisksAndDevices() throws(OptionRefusal) {
        for weight in [blockWeight].compactMap(\.self) + (blockWeightDevices ?? []).map(\.weight)
        where weight != 0 && !(10...1000).contains(weight) {
            throw .invalid("Range of blkio weight is from 10 to 1000")
        }
        for device in devices ?? [] {
            guard device.hostPath.hasPrefix("/") else {
                throw .invalid("invalid device path '\(device.hostPath.prefix(200))': it must be an absolute path")
            }
            let permissions = device.permissions ?? ""
            guard permissions.utf8.count <= 3, permissions.allSatisfy({ "rwm".contains($0) }) else {
                throw .invalid("invalid device mode: \(permissions.prefix(40))")
            }
        }
        for rule in deviceRules ?? [] { _ = try DeviceRule(rule) }
        for request in deviceRequests ?? [] { try request.check() }
    }

    private func checkNamespaces() throws(OptionRefusal) {
        let joined = { (mode: String) in mode.hasPrefix("container:") && mode != "container:" }
        if let ipcMode, !["", "none", "private", "shareable", "host"].contains(ipcMode), !joined(ipcMode) {
            throw .invalid("invalid IPC mode: \(ipcMode.prefix(80))")
        }
        if let pidMode, !["", "host"].contains(pidMode), !joined(pidMode) {
            throw .invalid("invalid PID mode: \(pidMode.prefix(80))")
        }
        for (name, mode, known) in [
            ("UTS", utsMode, ["", "host"]), ("userns", userNamespace, ["", "auto", "host"]),
            ("cgroup namespace", cgroupNamespace, ["", "private", "host"]),
        ] where mode.map(known.contains) == false {
            throw .invalid(
                "invalid \(name) mode: \(mode?.prefix(80) ?? ""). Use \(known.dropFirst().joined(separator: " or "))")
        }
        if let cgroupParent, !Self.isControlGroup(cgroupParent) {
            throw .invalid(
                "invalid cgroup parent '\(Terminal.harmless(cgroupParent).prefix(80))': it must be the path of a group")
        }
    }

    /// Whether a text names a control group below the root, wherever the hierarchies are mounted.
    private static func isControlGroup(_ path: String) -> Bool {
        path.utf8.count <= 1024 && !path.utf8.contains { $0 < 0x20 || $0 == 0x7F }
            && path.split(byte: "/").allSatisfy { $0 != "." && $0 != ".." && $0.utf8.count <= 200 }
    }

    private func refuseUnsupported() throws(OptionRefusal) {
        let given: [(Bool, String)] = [
            (storageOptions?.isEmpty == false, "StorageOpt"),
            ((kernelMemory ?? 0) > 0, "KernelMemory"), ((kernelTCPMemory ?? 0) > 0, "KernelMemoryTCP"),
            ((ioMaximumOperations ?? 0) > 0, "IOMaximumIOps"), ((ioMaximumBandwidth ?? 0) > 0, "IOMaximumBandwidth"),
        ]
        for (isGiven, name) in given where isGiven { throw .unsupported("\(name) is not supported") }
        if let isolation, !["", "default"].contains(isolation) {
            throw .invalid("invalid isolation '\(isolation.prefix(80))': only 'default' is supported")
        }
    }

    /// Whether a container with these options may reach beyond its own share of the host, so that who writes it must be trusted
    /// with the host.
    public var reachesHost: Bool {
        var rest = self
        rest.memorySwap = nil
        rest.memoryReservation = nil
        rest.memorySwappiness = nil
        rest.sharedMemoryBytes = nil
        rest.cpuShares = nil
        rest.cpuPeriod = nil
        rest.cpuQuota = nil
        rest.cpus = nil
        rest.memoryNodes = nil
        rest.blockWeight = nil
        rest.blockWeightDevices = nil
        rest.blockReadBytes = nil
        rest.blockWriteBytes = nil
        rest.blockReadOperations = nil
        rest.blockWriteOperations = nil
        rest.hasInit = nil
        // `host` needs rights only where a node or a token requires a user namespace.
        rest.userNamespace = nil
        // It only ends earlier than others when memory is short.
        if let score = rest.outOfMemoryScore, score >= 0 { rest.outOfMemoryScore = nil }
        if let words = rest.securityOptions, (try? SecurityOptions(words))?.loosensConfinement == false {
            rest.securityOptions = nil
        }
        rest.forgetDefaults()
        return rest != HostOptions()
    }

    /// Docker's clients send many fields that say nothing. To mask no path is not among them.
    package mutating func forgetDefaults() {
        forget(\.disablesOutOfMemoryKiller, false)
        forget(\.cpuRealtimePeriod, 0)
        forget(\.cpuRealtimeRuntime, 0)
        forget(\.devices, [])
        forget(\.deviceRules, [])
        forget(\.deviceRequests, [])
        forget(\.cgroupNamespace, "", "private")
        forget(\.ipcMode, "", "none", "private", "shareable")
        forget(\.pidMode, "")
        forget(\.utsMode, "")
        forget(\.isPrivileged, false)
        // The node's own may isolate containers better than another one.
        forget(\.runtime, "", Isolation.sandboxRuntime)
        forget(\.annotations, [:])
        forget(\.cgroupParent, "")
        forget(\.storageOptions, [:])
        forget(\.isolation, "", "default")
        forget(\.kernelMemory, 0)
        forget(\.kernelTCPMemory, 0)
        forget(\.ioMaximumOperations, 0)
        forget(\.ioMaximumBandwidth, 0)
    }

    private mutating func forget<Value: Equatable>(
        _ field: WritableKeyPath<HostOptions, Value?>, _ defaults: Value...
    ) {
        if let value = self[keyPath: field], defaults.contains(value) { self[keyPath: field] = nil }
    }
}

extension HostOptions {
    /// Shows the fields that are always refused as Docker shows them unset.
    public mutating func fillInRefused() {
        isolation = isolation ?? ""
        (kernelMemory, kernelTCPMemory, ioMaximumOperations, ioMaximumBandwidth) = (0, 0, 0, 0)
    }
}
