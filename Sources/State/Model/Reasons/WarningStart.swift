/// The first words of the warnings that clients recognise.
///
/// The Engine API has warnings only as texts, and clients of all versions look for these words. So they are a format and never change.
/// The rest of each warning can be reworded.
public enum WarningStart {
    /// Followed by the name of the image and a comma.
    public static let missingImage = "No node has the image "
    /// Followed by the name of a group's main service.
    public static let missingMainService = "there is no service "
    public static let traefikRouter = "Traefik's router"
}
