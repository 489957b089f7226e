import DockerAPI
import Platform

/// Devices of the nodes, GPUs among them.
extension ServiceConversion {
    /// Device files of the host. Devices by their CDI names are added to `deviceRequests`.
    mutating func devices() -> [HostOptions.DeviceMapping]? {
        var devices: [HostOptions.DeviceMapping] = []
        var names: [String] = []
        for device in settings.take("devices")?.list ?? [] {
            let path = device["source"]?.text ?? ""
            if CDIDeviceName(path) != nil {
                names.append(path)
                continue
            }
            guard path.hasPrefix(bytes: "/") else {
                note("'\(path)' is neither a path nor a name such as nvidia.com/gpu=0", "devices", at: device.place)
                continue
            }
            devices.append(
                HostOptions.DeviceMapping(
                    hostPath: path, containerPath: device["target"]?.text, permissions: device["permissions"]?.text))
        }
        if !names.isEmpty { deviceRequests.append(.named(names)) }
        return devices.isEmpty ? nil : devices
    }

    /// `- {driver: nvidia, count: 1, capabilities: [gpu]}`, or `all` for all GPUs. Those that no node can have are reported.
    ///
    /// - Parameter capabilities: those that each entry has besides its own.
    mutating func requests(
        _ setting: Setting?, _ key: String, capabilities: [String] = []
    ) throws(ComposeError) -> [HostOptions.DeviceRequest] {
        guard let setting else { return [] }
        let all = [Setting(.fields(Fields()), at: setting.place)]
        guard let entries = setting.text == "all" ? all : setting.list else {
            throw ComposeError("\(settings.path).\(key) must be a list of devices", at: setting.place)
        }
        var requests: [HostOptions.DeviceRequest] = []
        for entry in entries {
            var taker = SettingTaker(entry, "\(settings.path).\(key)", at: entry.place)
            var request = HostOptions.DeviceRequest(driver: taker.text("driver"), deviceIDs: taker.list("device_ids"))
            request.capabilities = [taker.texts("capabilities") + capabilities]
            request.options = try taker.pairs("options")
            if taker.rest["count"]?.text == "all" {
                _ = taker.take("count")
                request.count = -1
            } else {
                request.count = try taker.integer("count", in: -1...1_024).map { Int($0) }
            }
            if request.count == nil, request.deviceIDs == nil { request.count = -1 }
            report(taker)
            do { try request.check() } catch {
                switch error {
                case .invalid(let text): throw ComposeError("\(taker.path): \(text)", at: entry.place)
                case .unsupported(let text): note(text, key, at: entry.place)
                }
                continue
            }
            requests.append(request)
        }
        return requests
    }
}
