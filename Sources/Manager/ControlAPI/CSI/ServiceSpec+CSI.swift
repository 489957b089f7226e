import DockerAPI
import Model
import Planning

extension ServiceSpec {
    /// - Throws: `Refusal` that names the label.
    func checkPluginLabels() throws(Refusal) {
        if let type = labels?[CSILabel.type], !CSILabel.types.contains(type) {
            throw Refusal(
                .invalid, "the label \(CSILabel.type) must be node, controller or monolith, not '\(type.prefix(60))'")
        }
        guard let name = labels?[CSILabel.plugin] else { return }
        guard ObjectName.isValid(name), name.utf8.count <= 63 else {
            throw Refusal(
                .invalid, "the label \(CSILabel.plugin) must be a name of 2 to 63 letters, digits, '_', '.' and '-'")
        }
        guard taskTemplate.containerSpec?.mayMount == true else {
            throw Refusal(.invalid, "a CSI plugin needs 'privileged: true', or the capability SYS_ADMIN")
        }
    }
}
