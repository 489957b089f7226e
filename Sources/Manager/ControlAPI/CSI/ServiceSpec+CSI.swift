import DockerAPI
import Model
import Planning

extension ServiceSpec {
    /// - Throws: `Refusal` that names the label.
    func checkPluginLabels() throws(Refusal) {
        guard let name = labels?[Label.csiPlugin.name] else { return }
        guard ObjectName.isValid(name), name.utf8.count <= 63 else {
            throw Refusal(
                .invalid, "the label \(Label.csiPlugin) must be a name of 2 to 63 letters, digits, '_', '.' and '-'")
        }
        guard taskTemplate.containerSpec?.mayMount == true else {
            throw Refusal(.invalid, "a CSI plugin needs 'privileged: true', or the capability SYS_ADMIN")
        }
    }
}
