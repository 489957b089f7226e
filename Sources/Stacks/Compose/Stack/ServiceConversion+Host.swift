import DockerAPI
import Platform

extension ServiceConversion {
    /// Options that Docker has for containers and not for services. The cluster has them for both.
    mutating func hostOptions() throws(ComposeError) -> HostOptions? {
        var options = HostOptions()
        options.isPrivileged = try settings.flag("privileged")
        options.securityOptions = settings.list("security_opt")
        options.devices = devices()
        let gpus = try requests(settings.take("gpus"), "gpus", capabilities: ["gpu"])
        deviceRequests += gpus
        if !deviceRequests.isEmpty { options.deviceRequests = deviceRequests }
        options.deviceRules = settings.list("device_cgroup_rules")
        options.annotations = try settings.pairs("annotations")
        options.runtime = settings.text("runtime")
        options.cgroupNamespace = settings.text("cgroup")
        options.cgroupParent = settings.text("cgroup_parent")
        options.userNamespace = settings.text("userns_mode")
        options.utsMode = settings.text("uts")
        options.ipcMode = namespace("ipc")
        options.pidMode = namespace("pid")
        try memory(&options)
        try processors(&options)
        try disks(&options)
        return options == HostOptions() ? nil : options
    }

    /// The namespace of another container. That of another service's container may be on another node.
    private mutating func namespace(_ key: String) -> String? {
        guard let setting = settings.take(key), let mode = setting.text else { return nil }
        guard !mode.hasPrefix(bytes: "service:"), !mode.hasPrefix(bytes: "container:") else {
            note("containers of services cannot share it with others", key, at: setting.place)
            return nil
        }
        return mode
    }

    private mutating func memory(_ options: inout HostOptions) throws(ComposeError) {
        options.memorySwap = try settings.bytes("memswap_limit", allowsNone: true)
        options.memoryReservation = try settings.bytes("mem_reservation")
        options.memorySwappiness = try settings.integer("mem_swappiness", in: 0...100)
        options.disablesOutOfMemoryKiller = try settings.flag("oom_kill_disable")
        options.sharedMemoryBytes = try settings.bytes("shm_size")
    }

    private mutating func processors(_ options: inout HostOptions) throws(ComposeError) {
        options.cpus = settings.text("cpuset")
        options.cpuShares = try settings.integer("cpu_shares")
        options.cpuPeriod = try microseconds("cpu_period")
        options.cpuQuota = try microseconds("cpu_quota")
        options.cpuRealtimePeriod = try microseconds("cpu_rt_period")
        options.cpuRealtimeRuntime = try microseconds("cpu_rt_runtime")
    }

    private mutating func disks(_ options: inout HostOptions) throws(ComposeError) {
        var taker = settings.below("blkio_config")
        options.blockWeight = try taker.integer("weight", in: 10...1000).map { UInt16($0) }
        options.blockWeightDevices = try Self.disks(&taker, "weight_device", "weight")?.map { disk in
            HostOptions.WeightDevice(path: disk.path, weight: UInt16(clamping: disk.rate))
        }
        options.blockReadBytes = try Self.disks(&taker, "device_read_bps")
        options.blockWriteBytes = try Self.disks(&taker, "device_write_bps")
        options.blockReadOperations = try Self.disks(&taker, "device_read_iops")
        options.blockWriteOperations = try Self.disks(&taker, "device_write_iops")
    }

    /// Disks with a number each, such as `{path: /dev/sda, rate: 12mb}`. Nil if there are none.
    private static func disks(
        _ taker: inout SettingTaker, _ key: String, _ number: String = "rate"
    ) throws(ComposeError) -> [HostOptions.ThrottleDevice]? {
        var disks: [HostOptions.ThrottleDevice] = []
        for entry in taker.take(key)?.list ?? [] {
            var disk = SettingTaker(entry, "\(taker.path).\(key)", at: entry.place)
            guard let path = disk.text("path"), let value = try disk.bytes(number) else {
                throw ComposeError("\(disk.path): an entry needs a path and a \(number)", at: entry.place)
            }
            disks.append(HostOptions.ThrottleDevice(path: path, rate: UInt64(value)))
        }
        return disks.isEmpty ? nil : disks
    }

    /// A number, or a duration.
    private mutating func microseconds(_ key: String) throws(ComposeError) -> Int64? {
        if let text = settings.rest[key]?.text, Int64(text) == nil {
            return try settings.nanoseconds(key).map { $0 / 1000 }
        }
        return try settings.integer(key, in: -1...(.max))
    }
}
