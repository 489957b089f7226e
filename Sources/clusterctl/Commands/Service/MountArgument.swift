import APIClient
import Model
import Platform

/// A mount of a service or a container as users write it.
enum MountArgument {
    /// `/host:/container[:ro]`, `volume:/container[:ro]`, `type=bind,source=/host,target=/container,readonly` or
    /// `type=tmpfs,target=/t`.
    ///
    /// - Parameter type: of a mount that names none; nil: its source tells.
    /// - Throws: `UsageError` that says what is wrong.
    static func parse(_ text: String, type: Mount.Kind? = nil) throws(UsageError) -> Mount {
        let mount = text.contains(byte: "=") ? try long(text, type) : try short(text)
        guard mount.target.hasPrefix("/") else { throw invalid(text, "the target must be an absolute path") }
        if mount.type == .bind, mount.source?.hasPrefix("/") != true {
            throw invalid(text, "the source of a bind mount must be an absolute path on the node")
        }
        if mount.type == .bind, mount.tmpfsOptions != nil {
            throw invalid(text, "tmpfs options are only valid with type=tmpfs")
        }
        if mount.type == .tmpfs, mount.source != nil { throw invalid(text, "type=tmpfs does not take a source") }
        return mount
    }

    private static func short(_ text: String) throws(UsageError) -> Mount {
        let parts = text.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2 || (parts.count == 3 && ["ro", "rw"].contains(parts[2])) else {
            throw invalid(text, "use /HOST:/CONTAINER[:ro], VOLUME:/CONTAINER[:ro] or type=...,source=...,target=...")
        }
        return Mount(
            type: parts[0].hasPrefix("/") || parts[0].hasPrefix(".") ? .bind : .volume, source: parts[0],
            target: parts[1],
            readOnly: parts.count == 3 && parts[2] == "ro" ? true : nil)
    }

    private static func long(_ text: String, _ type: Mount.Kind?) throws(UsageError) -> Mount {
        var mount = Mount(type: nil, target: "")
        for field in text.split(byte: ",") {
            let pair = field.split(byte: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            let value = pair.count == 2 ? pair[1] : ""
            switch pair[0] {
            case "type":
                guard let kind = Mount.Kind(rawValue: value), [.volume, .bind, .tmpfs, .cluster].contains(kind) else {
                    throw invalid(text, "type must be volume, bind, tmpfs or cluster, not '\(value)'")
                }
                mount.type = kind
            case "source", "src": mount.source = value
            case "target", "dst", "destination": mount.target = value
            case "readonly", "ro": mount.readOnly = value != "false"
            case "tmpfs-size":
                guard let bytes = ByteSize.parse(value), bytes > 0 else {
                    throw invalid(text, "tmpfs-size must be a size such as 64M, not '\(value)'")
                }
                mount.tmpfsOptions = Mount.TmpfsOptions(sizeBytes: bytes, mode: mount.tmpfsOptions?.mode)
            case "tmpfs-mode":
                guard let mode = UInt32(value, radix: 8) else {
                    throw invalid(text, "tmpfs-mode must be an octal number such as 1777, not '\(value)'")
                }
                mount.tmpfsOptions = Mount.TmpfsOptions(sizeBytes: mount.tmpfsOptions?.sizeBytes, mode: mode)
            case "bind-propagation":
                mount.bindOptions = mount.bindOptions ?? Mount.BindOptions()
                mount.bindOptions?.propagation = value
            case "bind-nonrecursive":
                mount.bindOptions = mount.bindOptions ?? Mount.BindOptions()
                mount.bindOptions?.nonRecursive = value != "false"
            case "volume-nocopy", "volume-driver", "volume-opt", "volume-label", "volume-subpath":
                mount.volumeOptions = mount.volumeOptions ?? Mount.VolumeOptions()
                try set(pair[0], value, in: &mount.volumeOptions, text)
            default:
                throw invalid(
                    text,
                    "unknown field '\(pair[0])'. Fields are type, source, target, readonly, bind-propagation, "
                        + "bind-nonrecursive, tmpfs-size, tmpfs-mode, volume-driver, volume-opt, volume-label, "
                        + "volume-nocopy and volume-subpath")
            }
        }
        // Without a type, the source tells.
        mount.type =
            mount.type ?? type
            ?? (mount.volumeOptions == nil && mount.source?.hasPrefix("/") != false ? .bind : .volume)
        if mount.type != .volume, mount.volumeOptions != nil {
            throw invalid(text, "volume options are only valid with type=volume")
        }
        return mount
    }

    private static func set(
        _ name: String, _ value: String, in options: inout Mount.VolumeOptions?, _ text: String
    ) throws(UsageError) {
        if name == "volume-nocopy" {
            options?.noCopy = value != "false"
            return
        }
        if name == "volume-subpath" {
            options?.subpath = value
            return
        }
        var driver = options?.driverConfig ?? Mount.VolumeOptions.Driver()
        if name == "volume-driver" {
            driver.name = value
            options?.driverConfig = driver
            return
        }
        let pair = value.split(byte: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard pair.count == 2, !pair[0].isEmpty else {
            throw invalid(text, "\(name) must be KEY=VALUE, not '\(value)'")
        }
        if name == "volume-label" {
            var labels = options?.labels ?? [:]
            labels[pair[0]] = pair[1]
            options?.labels = labels
        } else {
            driver.options = (driver.options ?? [:]).merging([pair[0]: pair[1]]) { $1 }
            options?.driverConfig = driver
        }
    }

    private static func invalid(_ text: String, _ why: String) -> UsageError { UsageError("mount '\(text)': \(why)") }
}
