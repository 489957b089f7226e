import FoundationEssentials
import GRPC
import HTTP
import Platform

/// Where in a Dockerfile an error is. Clients show the lines around it.
///
/// Source: moby/buildkit, solver/errdefs/errdefs.proto, `Source`, in JSON.
private struct ErrorSource: Encodable {
    struct File: Encodable {
        var filename: String
        /// Base64.
        var data: Data
        var language = "Dockerfile"
    }

    struct Range: Encodable {
        struct Position: Encodable { var line: Int }

        var start: Position
        var end: Position
    }

    static let typeURL = "github.com/moby/buildkit/errdefs.Source+json"

    var info: File
    var ranges: [Range]
}

extension GRPCStatus {
    /// Why a build has failed.
    ///
    /// - Parameters:
    ///   - name: of the Dockerfile.
    ///   - file: its content.
    init(failure error: any Error, in name: String, _ file: [UInt8]) {
        self.init(failure: error)
        guard let line = BuildFailure(error).line else { return }
        let place = ErrorSource.Range.Position(line: line)
        let source = ErrorSource(
            info: .init(filename: name, data: Data(file)), ranges: [.init(start: place, end: place)])
        guard let text = try? JSON.encode(source) else { return }
        details.append(Detail(typeURL: ErrorSource.typeURL, value: text))
    }

    /// The status for any error of the engine.
    init(failure error: any Error) {
        switch error {
        case is GRPCStatus, is CancellationError: self.init(describing: error)
        case let error as HTTPError where error.status == .notImplemented: self.init(.unimplemented, error.message)
        case let error as HTTPError: self.init(.unknown, error.message)
        default: self.init(.unknown, BuildFailure(error).description)
        }
    }
}
