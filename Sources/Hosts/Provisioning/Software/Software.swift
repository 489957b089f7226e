import APIClient
import Platform
import SSH

/// The place from which hosts get Martlet.
package enum Software: Sendable {
    /// Debian packages or archives, at most one for each architecture.
    case files([PackageFile])
    case repository(AptRepository)
    /// The folder on a web server with updates of the OS image.
    case image(url: String)
    /// The host has Martlet already, and its own apt sources have updates.
    case onHost

    private static let timeout: Duration = .seconds(1800)

    /// The reason why a host cannot get Martlet from here; nil if it can.
    func obstacle(on host: HostSurvey) -> String? {
        switch self {
        case .image:
            host.imageVersion == nil ? "it does not run Martlet's OS image. Use --package or --repository" : nil
        case .onHost: host.isInstalled ? nil : "Martlet is not installed. Use --package FILE or --repository URL"
        case _ where host.imageVersion != nil: "it runs Martlet's OS image, which takes no packages. Use --image URL"
        case .repository:
            host.hasApt ? nil : "\(host.system) has no apt. Use --package with the archive from 'make dist'"
        case .files(let files):
            if let file = files.first(where: { $0.fits(host.machine) }) {
                file.isArchive || host.hasApt ? nil : "\(host.system) has no apt. Use the archive from 'make dist'"
            } else {
                "no package is for its architecture, \(host.machine)"
            }
        }
    }

    /// Installs or updates Martlet. A running daemon restarts into the new version; an image takes effect at the next boot.
    ///
    /// - Returns: the version that is now installed.
    @discardableResult
    func install(on host: RemoteHost) async throws -> String {
        var (script, arguments, input) = (InstallScripts.fromSources, [String](), [UInt8]())
        switch self {
        case .onHost: break
        case .image(let url): (script, arguments) = (#"martlet-update "$1""#, [url])
        case .repository(let repository):
            (script, arguments) = (InstallScripts.fromRepository, repository.scriptArguments)
            input = repository.key
        case .files(let files):
            guard let file = files.first(where: { $0.fits(host.survey.machine) }) else {
                throw Failure("\(host.name): no package is for its architecture")
            }
            script = file.isArchive ? InstallScripts.fromArchive : InstallScripts.fromPackage
            (arguments, input) = ([file.digest], file.bytes)
        }
        let output = try await host.login.perform(
            "install Martlet", script, arguments, input: input, timeout: Self.timeout)
        return Terminal.harmless(String(output.trimmed.lines.last ?? ""))
    }
}
