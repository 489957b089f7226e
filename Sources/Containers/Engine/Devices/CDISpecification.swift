import DockerAPI
import Platform
import YAML

/// What a vendor says of its devices in one CDI file. Source: Container Device Interface, SPEC.md, up to version 1.1.
struct CDISpecification: Sendable {
    struct Device: Sendable {
        /// Among those of its kind.
        var name: String
        var edits: ContainerEdits
    }

    /// `nvidia.com/gpu`
    let kind: String
    /// For each container that gets any of the devices.
    let edits: ContainerEdits
    let devices: [Device]

    /// Reads a file. JSON is YAML too.
    ///
    /// - Throws: `EngineError.invalid` with the line.
    init(_ bytes: [UInt8]) throws(EngineError) {
        let root: YAMLNode
        do { root = try YAMLDocument(bytes).root } catch { throw EngineError(.invalid, error.description) }
        guard !root.isNull else { throw EngineError(.invalid, "the file is empty") }
        let fields = try CDIFields(
            root, "the file", keys: ["cdiVersion", "kind", "annotations", "devices", "containerEdits"])
        let version = try fields.requiredText("cdiVersion")
        guard let major = version.split(byte: ".").first.flatMap({ Int($0) }), (0...1).contains(major) else {
            throw fields.error("cdiVersion", "must be 1.1.0 or earlier, not '\(version.prefix(40))'")
        }
        let kind = try fields.requiredText("kind")
        guard CDIDeviceName.isKind(kind) else {
            throw fields.error("kind", "must be VENDOR/CLASS, such as nvidia.com/gpu, not '\(kind.prefix(80))'")
        }
        var (devices, names): ([Device], Set<String>) = ([], [])
        for node in try fields.list("devices") {
            let device = try CDIFields(node, "devices", keys: ["name", "annotations", "containerEdits"])
            let name = try device.requiredText("name")
            guard CDIDeviceName("\(kind)=\(name)") != nil else {
                throw device.error("name", "must have letters, digits and _-.: only, not '\(name.prefix(80))'")
            }
            guard names.insert(name).inserted else { throw device.error("name", "is that of two devices: \(name)") }
            devices.append(Device(name: name, edits: try ContainerEdits(device.node("containerEdits"))))
        }
        guard !devices.isEmpty else { throw fields.error("devices", "must have at least one device") }
        self.kind = kind
        self.devices = devices
        edits = try ContainerEdits(fields.node("containerEdits"))
    }
}
